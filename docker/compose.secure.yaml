# Adds SCRAM authentication and ACLs to the cluster of compose.yaml (docs/operate/security.md):
#
#   docker compose -f docker/compose.yaml -f docker/compose.secure.yaml up --build --wait
#   docker compose -f docker/compose.yaml -f docker/compose.secure.yaml exec martlet-1 cat /etc/martlet/tls/admin.password
#
# The second command prints the password of the super user, admin. Pass both files to every command: without this one, the nodes serve no client.
# `docker/up -f docker/compose.secure.yaml` starts the same cluster.

x-node: &node
  depends_on:
    password: { condition: service_completed_successfully }
  environment:
    MARTLET_SET_listener_security_protocol_map: HOST:SASL_SSL,DOCKER:SASL_SSL,BALANCED:SASL_SSL
    MARTLET_SET_authorizer_class_name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
    MARTLET_SET_super_users: User:admin
    MARTLET_FIRST_USER_NAME: admin
    MARTLET_FIRST_USER_PASSWORD_FILE: /etc/martlet/tls/admin.password
    # Only probes and Prometheus may use the admin port without this token.
    MARTLET_ADMIN_TOKEN_FILE: /etc/martlet/tls/admin.token
    MARTLET_ADMIN_SECURITY: open-metrics
    # For commands in the container.
    MARTLET_USER: admin

services:
  password:
    image: martlet-certs
    restart: "no"
    read_only: true
    cap_drop: [ALL]
    depends_on:
      certs: { condition: service_completed_successfully }
    entrypoint: [bash, -euc]
    command:
      - |
        umask 077
        for file in /tls/admin.password /tls/admin.token; do
          [ -s $$file ] || openssl rand -hex 16 >$$file
        done
    volumes: ["tls:/tls"]

  martlet-1: *node
  martlet-2: *node
  martlet-3: *node
