# shellcheck shell=bash
# Adds and decommissions nodes. A pod need not be a member of the cluster: it may never have started, or be decommissioned already.

# The ids that the wanted release lacks, and that may be members. The last comes first.
surplus_nodes() { union "$(pods true)" "$(recorded joining)" "$(recorded leaving)" | sort -rn | awk -v count="$REPLICAS" '$1 >= count + 0'; }

# The ids that the wanted release has, and that may have been decommissioned.
returning_nodes() {
    [ "$(pod_count)" = 0 ] || union "$(seq "$(pod_count)" $((REPLICAS - 1)))" "$(recorded leaving)" | awk -v count="$REPLICAS" '$1 < count + 0'
}

check_single_node() {
    local count
    count=$(pod_count)
    if [[ $count != 0 && $count != "$REPLICAS" && ($count == 1 || $REPLICAS == 1) ]]; then
        refuse "replicas cannot change from $count to $REPLICAS: install another release, and copy the topics with martlet mirror."
    fi
}

check_kept_volumes() {
    local count
    count=$(recorded replicas)
    if [[ $(pod_count) == 0 && -n $count && $count != "$REPLICAS" ]]; then
        refuse "An earlier installation had replicas=$count. Install with that number, or delete its volumes and the Secret $NAME-ledger."
    fi
}

# Prints those of the given nodes that are members. Fails if one of them cannot be decommissioned.
removable_members() {
    local id output
    for id; do
        output=$(tolerate 'is not part of the cluster' martlet cluster remove-node "$id" --dry-run)
        [ -z "$output" ] || echo "$id"
    done
}

# Fails unless all the given nodes can be decommissioned together.
check_removal() {
    local members
    members=$(removable_members "$@")
    # shellcheck disable=SC2086
    [ "$(wc -w <<<"$members")" -le 1 ] || martlet cluster remove-node $members --dry-run >/dev/null
}

decommission() {
    local id members
    members=$(removable_members "$@")
    [ -n "$members" ] || return 0
    for id in $members; do record_also leaving "$id"; done
    # shellcheck disable=SC2086
    martlet cluster remove-node $members || fail "Repeat the command to finish, or go back to the former number of replicas."
}

# Cancels a removal, or lets a decommissioned node join again. Until then, its pod does not become ready.
admit() {
    record_also joining "$1"
    tolerate 'there is no node' martlet cluster activate "$1"
    record leaving "$(without "$(recorded leaving)" "$1")"
}

# Only the first three nodes bootstrap a new cluster. The others join it, and vote once they are added.
note_first_joiners() {
    [[ $(pod_count) != 0 || -n $(recorded replicas) ]] || record_also joining "$(seq 3 $((REPLICAS - 1)))"
}

nodes_without_share() { union "$(recorded joining)" | awk -v count="$REPLICAS" '$1 < count + 0'; }

# The nodes that get a share of the replicas now. Other upgrades must not balance the cluster.
added_nodes() { [ "$REBALANCE" = false ] || nodes_without_share; }

# Those that get it once `rebalance` is true.
postponed_nodes() { [ "$REBALANCE" != false ] || nodes_without_share; }
