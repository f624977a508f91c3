# shellcheck shell=bash
# Connects `martlet` commands to the running nodes, whichever protocol and password they have now.

# Empty while commands can connect.
connection_problem="no pod is ready"

# Prints nothing if the wanted release has yet to create the Secret.
wanted_password() { [ ! -e "$MOUNTS/admin/password" ] || head -n 1 "$MOUNTS/admin/password"; }

# Prints what a pod demands of its clients, as martlet.protections does.
protections() { pod_field "$1" metadata.annotations.martlet/protections; }

uses_sasl() { grep -qx SASL <<<"$(protections "$1")"; }
wants_sasl() { grep -qx SASL <<<"$PROTECTIONS"; }
node_address() { echo "SSL://${NODE_ADDRESS/'{id}'/$1}"; }

try_connection() {
    connection_problem=$(martlet topics list --timeout 10 2>&1 </dev/null) || return 1
    connection_problem=""
}

connect_to() {
    local password
    MARTLET_BOOTSTRAP=$(node_address "$1")
    export MARTLET_BOOTSTRAP MARTLET_USER=""
    if ! uses_sasl "$1"; then
        try_connection
        return
    fi
    while IFS= read -r password; do
        export MARTLET_USER=admin MARTLET_PASSWORD=$password
        if try_connection; then return 0; fi
        is_locked_out || return 1
    done <<<"$(union "$(recorded passwords)" "$(wanted_password)")"
    return 1
}

# Succeeds even if no node responds, so that an upgrade can repair a cluster that is down.
connect() {
    local id
    for id in $(pods is_ready); do
        if connect_to "$id"; then break; fi
    done
}

is_connected() { [ -z "$connection_problem" ]; }
is_locked_out() { [[ $connection_problem == *SASL_AUTHENTICATION_FAILED* ]]; }

check_login() {
    if is_locked_out; then
        refuse "The cluster rejects every password of admin that the chart knows." \
            "Put the current password into the Secret $ADMIN_SECRET, and repeat the command. You can change it afterwards."
    fi
}

# require_connection PURPOSE
require_connection() {
    is_connected || fail "The hook must $1, but cannot connect: $connection_problem" \
        "Repair the cluster first, with an upgrade that leaves this change out."
}
