# Adds SCRAM authentication and ACLs to the cluster of compose.yaml (docs/operate/security.md):
#
#   docker compose -f docker/compose.yaml -f docker/compose.secure.yaml up --build --wait
#   docker compose -f docker/compose.yaml -f docker/compose.secure.yaml exec martlet-1 cat /etc/martlet/tls/admin.password
#
# The second command prints the password of the super user, admin. Pass both files to every command: without this one, the nodes serve no client.
# `docker/up -f docker/compose.secure.yaml` starts the same cluster.
#
# Metrics have the names of topics and groups. With --profile observe, Prometheus and Grafana are therefore on a network that only the nodes
# join. Their ports on the host's loopback address need no login.

x-node: &node
  depends_on:
    password: { condition: service_completed_successfully }
  # Only probes may use the admin port without the token, whatever compose.yaml and compose.console.yaml allow.
  command: [env, -u, MARTLET_ADMIN_SECURITY, martlet, serve]
  networks: [default, monitoring]
  environment:
    MARTLET_SET_listener_security_protocol_map: HOST:SASL_SSL,DOCKER:SASL_SSL,BALANCED:SASL_SSL
    MARTLET_SET_authorizer_class_name: org.apache.kafka.metadata.authorizer.StandardAuthorizer
    MARTLET_SET_super_users: User:admin
    MARTLET_FIRST_USER_NAME: admin
    MARTLET_FIRST_USER_PASSWORD_FILE: /etc/martlet/tls/admin.password
    MARTLET_ADMIN_TOKEN_FILE: /etc/martlet/tls/admin.token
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
          # compose.console.yaml may create the token at the same time. ln never replaces a file.
          rm -f $$file.secure
          openssl rand -hex 16 >$$file.secure
          ln $$file.secure $$file 2>/dev/null || [ -s $$file ]
          rm $$file.secure
        done
        # Prometheus runs as another user, and must not mount the keys.
        install -m 644 /tls/admin.token /tls/ca/admin.token
    # The image's user may write only at these two paths.
    volumes: ["tls:/tls", "prometheus-token:/tls/ca"]

  martlet-1: *node
  martlet-2: *node
  martlet-3: *node

  prometheus:
    depends_on:
      password: { condition: service_completed_successfully }
    networks: [monitoring]
    volumes: ["./prometheus.secure.yaml:/etc/prometheus/prometheus.yml:ro", "prometheus-token:/etc/martlet:ro"]

  grafana:
    networks: [monitoring]

networks:
  monitoring:

volumes:
  prometheus-token:
