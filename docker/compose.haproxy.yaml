# Puts the cluster of compose.yaml behind one HAProxy port (docs/operate/addresses.md):
#
#   docker compose -f docker/compose.yaml -f docker/compose.haproxy.yaml up --build --wait
#   docker compose -f docker/compose.yaml -f docker/compose.haproxy.yaml cp martlet-1:/etc/martlet/tls/ca.pem .
#   kcat -b 127.0.0.1:9092 -X security.protocol=SSL -X ssl.ca.location=ca.pem -L
#
# Pass both files to every command. Without TLS, see compose.plaintext.yaml. In a package, leave out --build: see compose.yaml.
#
# Further optional variables for docker/.env:
#   MARTLET_BALANCER_PORT   HAProxy's published port, which is also advertised to its clients (default: 9092)
#   MARTLET_BALANCER_NET    the first three numbers of the addresses between HAProxy and the nodes (default: 10.213.96)

x-settings: &settings
  MARTLET_LISTEN: HOST://0.0.0.0:9093,DOCKER://0.0.0.0:9092,BALANCED://0.0.0.0:9096
  MARTLET_SET_single_address_listeners: BALANCED
  MARTLET_SET_proxy_protocol_listeners: BALANCED
  # Only HAProxy. Whoever may send a PROXY header can claim any client's address.
  MARTLET_SET_proxy_protocol_trusted_addresses: ${MARTLET_BALANCER_NET:-10.213.96}.2

services:
  haproxy:
    image: haproxy:3.2
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    depends_on: [martlet-1, martlet-2, martlet-3]
    networks:
      balancer:
        ipv4_address: ${MARTLET_BALANCER_NET:-10.213.96}.2
    ports: ["${MARTLET_BIND:-127.0.0.1}:${MARTLET_BALANCER_PORT:-9092}:9092"]
    volumes: ["./haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]

  martlet-1:
    networks: [default, balancer]
    environment:
      <<: *settings
      MARTLET_ADVERTISED: HOST://${MARTLET_HOST:-127.0.0.1}:${MARTLET_PORT_1:-9093},DOCKER://martlet-1:9092,BALANCED://${MARTLET_HOST:-127.0.0.1}:${MARTLET_BALANCER_PORT:-9092}

  martlet-2:
    networks: [default, balancer]
    environment:
      <<: *settings
      MARTLET_ADVERTISED: HOST://${MARTLET_HOST:-127.0.0.1}:${MARTLET_PORT_2:-9103},DOCKER://martlet-2:9092,BALANCED://${MARTLET_HOST:-127.0.0.1}:${MARTLET_BALANCER_PORT:-9092}

  martlet-3:
    networks: [default, balancer]
    environment:
      <<: *settings
      MARTLET_ADVERTISED: HOST://${MARTLET_HOST:-127.0.0.1}:${MARTLET_PORT_3:-9113},DOCKER://martlet-3:9092,BALANCED://${MARTLET_HOST:-127.0.0.1}:${MARTLET_BALANCER_PORT:-9092}

networks:
  balancer:
    ipam:
      config:
        - subnet: ${MARTLET_BALANCER_NET:-10.213.96}.0/24
          gateway: ${MARTLET_BALANCER_NET:-10.213.96}.1
          # The nodes get their addresses from the upper half, so none can take HAProxy's.
          ip_range: ${MARTLET_BALANCER_NET:-10.213.96}.128/25
