# Shared by docker/up, docker/down, docker/bin/martlet and cluster/failover: how to find the Compose cluster, and what its containers say about it.
# These scripts also run in macOS's Bash 3.2.
# shellcheck shell=bash

# shellcheck source=../scripts/lib/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/lib/common.sh"
source "$ROOT/scripts/lib/client-settings.sh"

# Holds the CA certificate, the settings for clients, and a copy of the image's program.
SETTINGS=$ROOT/.build/compose

# docker/up records each start in this file, which a plain `docker compose` finds. An exported COMPOSE_FILE would also redirect the commands
# for the user's other projects to this cluster.
LAST_START=$ROOT/compose.yaml
LAST_START_HEADER='# Written by docker/up. Do not edit.'

# Fails if the user has put another file there.
owns_last_start() { [ ! -e "$LAST_START" ] || grep -qxF "$LAST_START_HEADER" "$LAST_START"; }

compose() { docker compose -f "$ROOT/docker/compose.yaml" "$@"; }

project_name() { compose config | sed -n 's/^name: //p'; }

need_compose() {
    docker compose version >/dev/null 2>&1 || die "this needs Docker with Compose v2; scripts/quickstart starts a cluster without them"
}

# Prints the ids of the nodes' containers, whether or not they are running.
node_containers() { compose ps --all --quiet martlet-1 martlet-2 martlet-3; }

# Sets CONTAINERS and their ENVIRONMENT, and CONTAINER to one of them. Fails if the cluster has no containers.
find_cluster() {
    CONTAINERS=$(node_containers) || die "Docker cannot list the cluster's containers"
    [ -n "$CONTAINERS" ] || return 1
    CONTAINER=${CONTAINERS%%$'\n'*}
    # shellcheck disable=SC2086
    ENVIRONMENT=$(docker inspect --format '{{range .Config.Env}}{{println .}}{{end}}' $CONTAINERS) || die "Docker cannot inspect the cluster's containers"
}

# Reads containers' variables or `docker compose config`, and prints the clients' protocol: PLAINTEXT, SSL or SASL_SSL.
client_protocol() { sed -n 's/.*MARTLET_SET_listener_security_protocol_map[=:] *HOST:\([A-Z_]*\).*/\1/p' | sed -n 1p; }

# Prints the nodes' addresses on listener $1, which is HOST or DOCKER.
advertised() { sed -n "s#^MARTLET_ADVERTISED=.*$1://\([^,]*\).*#\1#p" <<<"$ENVIRONMENT" | sort | paste -s -d , -; }

# Copies the CA certificate to $SETTINGS/ca.pem. Other commands may be reading the file, and containers may have mounted it.
copy_ca() {
    mkdir -p "$SETTINGS"
    quietly docker cp "$CONTAINER:/etc/martlet/tls/ca.pem" "$SETTINGS/ca.pem.$$"
    cmp -s "$SETTINGS/ca.pem.$$" "$SETTINGS/ca.pem" || mv "$SETTINGS/ca.pem.$$" "$SETTINGS/ca.pem"
    rm -f "$SETTINGS/ca.pem.$$"
}
