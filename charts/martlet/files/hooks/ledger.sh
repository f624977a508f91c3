# shellcheck shell=bash
# What the hooks may have done to the cluster. Each change is recorded before it is made, so that a later hook can finish or undo it.
# The Secret is not part of the release, because a rollback would reset it. With the release's labels, Argo CD would prune it. Each key holds lines:
#
#   passwords           one of them is that of admin
#   users, acls         those that came from the values
#   topic-settings      what topics had before the values changed it
#   replicas            the number of nodes that the volumes belong to
#   joining, leaving    nodes that were being added or decommissioned. An added one stays here until it has its share
#   downgrade           not empty if a hook has set security.downgrade.enable
#   used-allow...       the consents that an upgrade has used
#   allow...            the same, for the hooks of chart 0.8.0 and earlier
declare -A ledger=([passwords]="" [users]="" [acls]="" [topic-settings]="" [replicas]="" [joining]="" [leaving]="" [downgrade]="")
ledger+=([used-allowOutage]="" [used-allowSecurityDowngrade]="" [allowOutage]="" [allowSecurityDowngrade]="")

load_ledger() {
    local key
    load ledger /api/v1 "secrets/$NAME-ledger"
    for key in "${!ledger[@]}"; do
        ledger[$key]=$(field "ledger.data.$key" | base64 -d)
    done
    # An earlier chart has run last.
    if [ "${ledger[allowSecurityDowngrade]}" != always ]; then
        for key in allowOutage allowSecurityDowngrade; do ledger[used-$key]=${ledger[$key]:-${ledger[used-$key]}}; done
    fi
}

recorded() { printf '%s' "${ledger[$1]}"; }

# record KEY LINES: replaces the key's lines.
record() {
    local key lines data=""
    lines=$(union "$2")
    [ "$lines" != "${ledger[$1]}" ] || return 0
    ledger[$1]=$lines
    for key in "${!ledger[@]}"; do
        data+="${data:+, }\"$key\": \"$(recorded "$key" | base64 | tr -d '\n')\""
    done
    request apply /api/v1 "secrets/$NAME-ledger" <<END
{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "$NAME-ledger", "labels": $COMMON_LABELS}, "data": {$data}}
END
}

record_also() { record "$1" "$(union "${@:2}" "${ledger[$1]}")"; }
