# Shared by the scripts in this directory and scripts/quickstart: the directories, ports and processes of a local cluster.
# shellcheck shell=bash

# shellcheck source=../scripts/lib/common.sh
source "$(dirname "${BASH_SOURCE[0]}")/../scripts/lib/common.sh"
source "$ROOT/scripts/lib/client-settings.sh"

# The cluster's directory. It holds each node's data, log and process id, and the options that the cluster was started with.
DIR=${MARTLET_CLUSTER_DIR:-$ROOT/.build/cluster}

# The ports of node $1. Each node has a range of ten, starting at the base port.
client_port() { echo $((BASE_PORT + 10 * ($1 - 1))); }
tls_port() { echo $((BASE_PORT + 1 + 10 * ($1 - 1))); }
peer_port() { echo $((BASE_PORT + 2 + 10 * ($1 - 1))); }
# The port that commands and clients connect to.
door_port() { if [ "${TLS:-no}" = only ]; then tls_port "$1"; else client_port "$1"; fi; }
admin_port() { echo $((BASE_PORT + 3 + 10 * ($1 - 1))); }
registry_port() { echo $((BASE_PORT + 4 + 10 * ($1 - 1))); }

node_dir() { echo "$DIR/node-$1"; }

# Loads the options that the cluster was started with. Fails if there is no cluster.
load_cluster() {
    [ -f "$DIR/cluster.env" ] || die "there is no cluster in $DIR: start one with cluster/up"
    # shellcheck disable=SC1091
    source "$DIR/cluster.env"
    # With no plaintext listener, martlet's commands need the CA.
    [ "${TLS:-no}" != only ] || export MARTLET_TLS_CA="$DIR/tls/ca.pem"
}

# Whether $1 is a number from $2 to $3.
in_range() { [[ "$1" =~ ^[0-9]{1,6}$ ]] && [ "$1" -ge "$2" ] && [ "$1" -le "$3" ]; }

# Prints the comment at the top of the running script.
usage() { sed -n '2,/^$/s/^# \{0,1\}//p' "$0"; }

# Parses --dir D and --help, and leaves the other arguments in REST.
take_dir() {
    REST=()
    while [ $# -gt 0 ]; do
        case "$1" in
        --dir)
            [ $# -ge 2 ] || die "--dir needs a directory"
            DIR=$(realpath -m "$2")
            shift 2
            ;;
        -h | --help)
            usage
            exit 0
            ;;
        *)
            REST+=("$1")
            shift
            ;;
        esac
    done
}

# Parses [--dir D] NODE, and sets NODE.
take_node() {
    take_dir "$@"
    [ "${#REST[@]}" -eq 1 ] || die "usage: cluster/$(basename "$0") [--dir D] NODE"
    load_cluster
    NODE=${REST[0]}
    in_range "$NODE" 1 "$NODES" || die "node $NODE: expected 1 to $NODES"
}

# Prints the process id of node $1 if it is running. Checks the command line, because process ids are reused.
process_of() {
    local file pid
    file=$(node_dir "$1")/pid
    [ -f "$file" ] || return 1
    pid=$(cat "$file")
    tr '\0' ' ' <"/proc/$pid/cmdline" 2>/dev/null | grep -qF -- "--data-dir $(node_dir "$1")/data " || return 1
    lives "$pid" || return 1
    echo "$pid"
}

# Prints the kernel's state of process $1 (R, S, T, Z, ...), or nothing if there is no such process.
kernel_state() { sed -n 's/^State:\t\(.\).*/\1/p' "/proc/$1/status" 2>/dev/null; }

# Whether process $1 is alive. A zombie is not.
lives() { case "$(kernel_state "$1")" in '' | Z | X) return 1 ;; esac; }

# running, paused or stopped
state_of() {
    local pid
    pid=$(process_of "$1") || { echo stopped; return; }
    case "$(kernel_state "$pid")" in
    T | t) echo paused ;;
    *) echo running ;;
    esac
}

# Prints the bootstrap list, which names every node.
bootstrap() {
    local node list=() security=
    [ "${TLS:-no}" != only ] || security=SSL://
    for node in $(seq "$NODES"); do list+=("${security}127.0.0.1:$(door_port "$node")"); done
    (IFS=, && echo "${list[*]}")
}

# Starts node $1, with or without existing data.
start_node() {
    local node=$1 dir voters=() n listen security=()
    dir=$(node_dir "$node")
    mkdir -p "$dir"
    for n in $(seq "$NODES"); do voters+=("$n@127.0.0.1:$(peer_port "$n")"); done
    listen=
    [ "${TLS:-no}" = only ] || listen=PLAINTEXT://127.0.0.1:$(client_port "$node")
    if [ "${TLS:-no}" != no ]; then
        [ "$TLS" = only ] || listen+=,
        listen+=SSL://127.0.0.1:$(tls_port "$node")
        security=(--tls-certificate "$DIR/tls/node-$node.pem" --tls-key "$DIR/tls/node-$node.key" --tls-ca "$DIR/tls/ca.pem")
    fi
    # Variables, because an older release would reject the flags.
    MARTLET_SCHEMA_REGISTRY_LISTEN=127.0.0.1:$(registry_port "$node") MARTLET_SCHEMA_REGISTRY_LISTENER=${listen%%:*} \
        nohup "$MARTLET" serve --node-id "$node" --data-dir "$dir/data" --listen "$listen" "${security[@]}" \
        --peer-listen "127.0.0.1:$(peer_port "$node")" --peers "$(IFS=, && echo "${voters[*]}")" \
        --admin-listen "127.0.0.1:$(admin_port "$node")" >>"$dir/log" 2>&1 </dev/null &
    echo $! >"$dir/pid"
    # Until it calls exec, the new process still has the shell's command line.
    for _ in $(seq 100); do
        process_of "$node" >/dev/null && break
        sleep 0.01
    done
}

# Prints the log of node $1, and fails, unless it is running.
require_running() {
    process_of "$1" >/dev/null || { tail -20 "$(node_dir "$1")/log" >&2; die "node $1 did not start; see $(node_dir "$1")/log"; }
}

# Forms a cluster of the empty nodes. The attempts are short, so that a node that has exited is reported at once.
bootstrap_cluster() {
    local node output
    for _ in $(seq 30); do
        output=$("$MARTLET" cluster init --data-dir "$(node_dir 1)/data" --timeout 1 2>&1) || sleep 0.1
        # The command also fails if the nodes have joined one that was added outside this directory.
        [ ! -e "$(node_dir 1)/data/cluster" ] || return 0
        for node in $(seq "$NODES"); do require_running "$node"; done
    done
    die "$output"
}

# Waits until node $1 serves clients; prints its log if it exits instead.
await_node() {
    local node=$1 dir
    dir=$(node_dir "$node")
    for _ in $(seq 300); do
        require_running "$node"
        (exec 3<>"/dev/tcp/127.0.0.1/$(door_port "$node")") 2>/dev/null && return 0
        sleep 0.1
    done
    tail -5 "$dir/log" >&2
    die "node $node is not serving clients after 30 s; see $dir/log"
}

# Waits until process $1 has exited, for at most $2 tenths of a second.
await_end() {
    for _ in $(seq "$2"); do
        lives "$1" || return 0
        sleep 0.1
    done
    return 1
}

# Leaves the settings for clients in the cluster's directory, and a link to the program for the PATH.
write_cluster_settings() {
    local protocol=PLAINTEXT addresses
    [ "$TLS" != only ] || protocol=SSL
    addresses=$(bootstrap)
    mkdir -p "$DIR/bin"
    ln -sfn "$(realpath "$(command -v "$MARTLET")")" "$DIR/bin/martlet"
    write_client_settings "$DIR" "$DIR/bin" "${addresses//SSL:\/\//}" "$protocol" "$DIR/tls/ca.pem"
    printf 'export MARTLET_BOOTSTRAP=%q\n' "$addresses" >>"$DIR/env"
    [ "$TLS" != only ] || printf 'export MARTLET_TLS_CA=%q\n' "$DIR/tls/ca.pem" >>"$DIR/env"
}

# Prints the cluster's addresses and commands to try, ending with the stop command $1. Tests/Clients/manual/test_next_steps.py runs the commands in order.
print_next_steps() {
    local ca
    ca=$(shell_path "$DIR/tls/ca.pem")
    cat <<END

Martlet is running. Kafka clients can connect to $(bootstrap)
Web console (read-only): http://127.0.0.1:$(admin_port 1)/console/
Schema registry: http$([ "$TLS" != only ] || echo s)://127.0.0.1:$(registry_port 1)

The env file connects martlet and the programs of docs/start/clients.md to this cluster.
Next steps, in this order:
  source $(shell_path "$DIR/env")
  martlet topics create orders --partitions 6 --if-not-exists
  echo 'first order' | martlet produce orders
  martlet consume orders
END
    if [ "$TLS" != no ] && command -v kcat >/dev/null; then
        echo "  kcat -b localhost:$(tls_port 1) -X security.protocol=SSL -X ssl.ca.location=$ca -L"
    fi
    # A smaller cluster has no majority without one of its nodes.
    [ "$NODES" -lt 3 ] || echo "  $(shell_path "$ROOT/cluster/failover") --dir $(shell_path "$DIR")"
    echo "  $1"
}
