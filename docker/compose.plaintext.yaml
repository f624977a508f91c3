# The cluster of compose.yaml without TLS, on the same ports. Use it only to try Martlet on your own machine.
#
#   docker/up -f docker/compose.plaintext.yaml
#
# A cluster that has run with TLS serves no client without it, unless it was told to allow that. docker/up does so. With Compose alone:
#
#   docker/bin/martlet cluster configure security.downgrade.enable=true
#   docker compose -f docker/compose.yaml -f docker/compose.plaintext.yaml up --build --wait
#
# Only a cluster that runs with TLS needs the first command. If you forgot it, the docker/up above repairs the cluster.
# In a package, leave out --build: see compose.yaml.

x-settings: &settings
  MARTLET_SET_listener_security_protocol_map: HOST:PLAINTEXT,DOCKER:PLAINTEXT,BALANCED:PLAINTEXT
  MARTLET_BOOTSTRAP: localhost:9092
  MARTLET_PEER_SECURITY: plaintext
  MARTLET_TLS_CERTIFICATE: ""
  MARTLET_TLS_KEY: ""
  MARTLET_TLS_CA: ""

services:
  # The profile keeps this service from starting: no certificates are needed.
  certs: { profiles: [tls] }
  martlet-1: { depends_on: { certs: !reset {} }, environment: *settings }
  martlet-2: { depends_on: { certs: !reset {} }, environment: *settings }
  martlet-3: { depends_on: { certs: !reset {} }, environment: *settings }
