# Publishes the web console of each node of compose.yaml, on the host's loopback address only. docker/up adds this file.
#
#   docker compose -f docker/compose.yaml -f docker/compose.console.yaml up --build --wait
#
# The console is at http://127.0.0.1:9095, 9105 and 9115, or at CONSOLE_PORT_1, _2 and _3 of docker/.env. Its users may do what a Kafka client
# without credentials may do. With compose.secure.yaml, they log in with the admin token and their password instead.
#
# Probes need no token, and without compose.secure.yaml neither does Prometheus. The other pages of the admin port, such as the log and the
# settings, need the one in /etc/martlet/tls/admin.token. Name this file last.
x-node: &node
  depends_on:
    token: { condition: service_completed_successfully }
  environment:
    MARTLET_ADMIN_TOKEN_FILE: /etc/martlet/tls/admin.token
    MARTLET_ADMIN_SECURITY: open-console
services:
  # Also runs with compose.plaintext.yaml, which otherwise leaves it out.
  certs: { profiles: !reset [] }
  token:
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
        # compose.secure.yaml may create the token at the same time. ln never replaces a file.
        rm -f /tls/admin.token.console
        openssl rand -hex 16 >/tls/admin.token.console
        ln /tls/admin.token.console /tls/admin.token 2>/dev/null || [ -s /tls/admin.token ]
        rm /tls/admin.token.console
    volumes: ["tls:/tls"]
  martlet-1:
    <<: *node
    ports: ["127.0.0.1:${CONSOLE_PORT_1:-9095}:9095"]
  martlet-2:
    <<: *node
    ports: ["127.0.0.1:${CONSOLE_PORT_2:-9105}:9095"]
  martlet-3:
    <<: *node
    ports: ["127.0.0.1:${CONSOLE_PORT_3:-9115}:9095"]
