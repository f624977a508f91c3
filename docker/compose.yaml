# A cluster of three nodes with TLS, for clients on this machine and for containers on the same network. docker/up starts it for a first look,
# with the web console and with settings for clients. These commands build and run the optimised image instead:
#
#   docker compose -f docker/compose.yaml up --build --wait
#   docker compose -f docker/compose.yaml cp martlet-1:/etc/martlet/tls/ca.pem .
#   kcat -b 127.0.0.1:9093 -X security.protocol=SSL -X ssl.ca.location=ca.pem -L
#
# Packages ship this file in /usr/share/martlet (the tarball in /usr/local/share/martlet), without the sources. There, load the image that
# scripts/package makes and leave out --build.
# Compose then builds only the small image that creates the certificates, for which it downloads Debian's base image and openssl:
#
#   docker load -i martlet-*-image-*.tar.gz
#   cp -r /usr/share/martlet . && cd martlet
#   docker compose -f docker/compose.yaml up --wait
#
# Clients can bootstrap from any published port (9093, 9103, 9113). Containers connect to martlet-1:9092, martlet-2:9092 or martlet-3:9092.
# The schema registry is at https://127.0.0.1:9096, 9106 and 9116, and for containers at https://martlet-1:8081 and so on.
# Without TLS: docker/up -f docker/compose.plaintext.yaml
# With the web console (http://127.0.0.1:9095): docker compose -f docker/compose.yaml -f docker/compose.console.yaml up
# With one HAProxy port for all nodes (127.0.0.1:9092): docker compose -f docker/compose.yaml -f docker/compose.haproxy.yaml up
# With Prometheus and Grafana (http://127.0.0.1:3000): docker compose -f docker/compose.yaml --profile observe up
#
# All variables are optional. Set them in docker/.env, which every command reads. A variable set for one docker/up does not apply to the next.
#   MARTLET_IMAGE                  the image to run (default: martlet)
#   MARTLET_BIND                   the address on which ports are published (default: 127.0.0.1; use 0.0.0.0 to accept remote clients)
#   MARTLET_HOST                   the name or address advertised to clients outside Docker (default: 127.0.0.1)
#   MARTLET_PORT_1, _2, _3         the published ports, which are also advertised to clients
#   REGISTRY_PORT_1, _2, _3        the published ports of the schema registry
#   MARTLET_FEATURE_LEVEL_MAX      keeps a rollback possible after an upgrade (docs/operate/upgrade.md)
#   PROMETHEUS_PORT, GRAFANA_PORT  default: 9090 and 3000

name: martlet

x-node: &node
  image: ${MARTLET_IMAGE:-martlet}
  restart: unless-stopped
  # Transferring leaderships and draining connections takes about a second, or longer if the node cannot reach its peers.
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  depends_on:
    certs: { condition: service_completed_successfully }

x-settings: &settings
  MARTLET_PEERS: 1@martlet-1:9094,2@martlet-2:9094,3@martlet-3:9094
  # This list has every node, so the nodes need no `martlet cluster init`: they bootstrap only if all of them are empty. Keep it complete.
  MARTLET_JOIN_ONLY: "false"
  MARTLET_PEER_LISTEN: 0.0.0.0:9094
  # Two listeners, because clients on the host and clients in containers need different advertised addresses.
  MARTLET_LISTEN: HOST://0.0.0.0:9093,DOCKER://0.0.0.0:9092
  # The listener BALANCED exists only with compose.haproxy.yaml.
  MARTLET_SET_listener_security_protocol_map: HOST:SSL,DOCKER:SSL,BALANCED:SSL
  MARTLET_TLS_CA: /etc/martlet/tls/ca.pem
  MARTLET_SCHEMA_REGISTRY_LISTEN: 0.0.0.0:8081
  # For commands in the container: docker compose exec martlet-1 martlet cluster status
  MARTLET_BOOTSTRAP: SSL://localhost:9092
  # For Prometheus. The port is not published. Containers on this network can use it without a token.
  MARTLET_ADMIN_LISTEN: 0.0.0.0:9095
  MARTLET_ADMIN_SECURITY: open
  MARTLET_FEATURE_LEVEL_MAX: ${MARTLET_FEATURE_LEVEL_MAX:-}

services:
  certs:
    image: martlet-certs
    build: { context: .., dockerfile: docker/Dockerfile, target: certs }
    restart: "no"
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    entrypoint: [bash, -euc]
    command:
      - |
        for node in 1 2 3; do
          /martlet/scripts/certs /tls node node-$$node martlet-$$node localhost 127.0.0.1 ::1 ${MARTLET_HOST:-}
        done
        /martlet/scripts/certs /tls client client
    volumes: ["tls:/tls", "ca:/tls/ca"]

  martlet-1:
    <<: *node
    build: { context: .., dockerfile: docker/Dockerfile }
    environment:
      <<: *settings
      MARTLET_SET_node_id: 1
      MARTLET_ADVERTISED: HOST://${MARTLET_HOST:-127.0.0.1}:${MARTLET_PORT_1:-9093},DOCKER://martlet-1:9092
      MARTLET_TLS_CERTIFICATE: /etc/martlet/tls/node-1.pem
      MARTLET_TLS_KEY: /etc/martlet/tls/node-1.key
    ports: ["${MARTLET_BIND:-127.0.0.1}:${MARTLET_PORT_1:-9093}:9093", "${MARTLET_BIND:-127.0.0.1}:${REGISTRY_PORT_1:-9096}:8081"]
    volumes: ["data-1:/var/lib/martlet", "tls:/etc/martlet/tls:ro"]

  martlet-2:
    <<: *node
    environment:
      <<: *settings
      MARTLET_SET_node_id: 2
      MARTLET_ADVERTISED: HOST://${MARTLET_HOST:-127.0.0.1}:${MARTLET_PORT_2:-9103},DOCKER://martlet-2:9092
      MARTLET_TLS_CERTIFICATE: /etc/martlet/tls/node-2.pem
      MARTLET_TLS_KEY: /etc/martlet/tls/node-2.key
    ports: ["${MARTLET_BIND:-127.0.0.1}:${MARTLET_PORT_2:-9103}:9093", "${MARTLET_BIND:-127.0.0.1}:${REGISTRY_PORT_2:-9106}:8081"]
    volumes: ["data-2:/var/lib/martlet", "tls:/etc/martlet/tls:ro"]

  martlet-3:
    <<: *node
    environment:
      <<: *settings
      MARTLET_SET_node_id: 3
      MARTLET_ADVERTISED: HOST://${MARTLET_HOST:-127.0.0.1}:${MARTLET_PORT_3:-9113},DOCKER://martlet-3:9092
      MARTLET_TLS_CERTIFICATE: /etc/martlet/tls/node-3.pem
      MARTLET_TLS_KEY: /etc/martlet/tls/node-3.key
    ports: ["${MARTLET_BIND:-127.0.0.1}:${MARTLET_PORT_3:-9113}:9093", "${MARTLET_BIND:-127.0.0.1}:${REGISTRY_PORT_3:-9116}:8081"]
    volumes: ["data-3:/var/lib/martlet", "tls:/etc/martlet/tls:ro"]

  prometheus:
    profiles: [observe]
    image: prom/prometheus:v3.5.0
    restart: unless-stopped
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    volumes: ["./prometheus.yaml:/etc/prometheus/prometheus.yml:ro", "./alerts.yaml:/etc/prometheus/alerts.yaml:ro", "prometheus:/prometheus"]

  grafana:
    profiles: [observe]
    image: grafana/grafana:12.0.2
    restart: unless-stopped
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/martlet.json
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    volumes: ["./grafana/provisioning:/etc/grafana/provisioning:ro", "./grafana/dashboards:/etc/grafana/dashboards:ro"]

volumes:
  data-1:
  data-2:
  data-3:
  tls:
  # Holds the CA's private key. The nodes do not mount it.
  ca:
  prometheus:
