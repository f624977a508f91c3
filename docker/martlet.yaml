# The configuration of a node in a container. Flags and environment variables (MARTLET_LISTEN, MARTLET_SET_num_partitions, ...) override this file.
# You can also mount your own file over it. The two addresses below then still apply, unless `listen` is set.

# Defaults that every other setting overrides, including the KAFKA_* variables of the Apache, Confluent and Bitnami images.
image:
  listen: 0.0.0.0:9092

  # The address advertised to clients. It works for clients on the Docker host if the port is published under the same number (docker run -p 9092:9092).
  advertised: 127.0.0.1

  # The node looks below this directory for the files and volumes that those images expect, such as /etc/kafka/secrets and /bitnami/kafka.
  root: /
