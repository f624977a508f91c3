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

# Fails unless all the given nodes can be decommissioned. The last comes first.
check_removal() {
    local members nodes topics partitions
    members=$(removable_members "$@")
    [ "$(wc -w <<<"$members")" -gt 1 ] || return 0

    # Each dry run has assumed that all other nodes stay.
    nodes=$(martlet cluster nodes)
    topics=$(martlet topics list)
    partitions=$(echo "$topics" | awk 'NR > 1 { print $1 }' | xargs -r martlet topics describe --)
    printf '%s\n' "$nodes" "$partitions" | awk -F '  +' -v first="$REPLICAS" -v last="$1" '
        function refuse(reason) {
            print "nodes " first " to " last " cannot be removed together: " reason
            exit 1
        }
        BEGIN { factor = 3; widest = "the metadata" }
        $2 ~ /^id / { topic = $1; next }
        $1 !~ /^[0-9]+$/ { next }
        # PARTITION, LEADER, EPOCH, REPLICAS
        topic != "" {
            count = split($4, replicas, ",")
            if (count > factor) { factor = count; widest = topic }
            next
        }
        # NODE, ADDRESS, RACK, ..., STATE, CERTIFICATE UNTIL, RESPONDS
        {
            if (!seen[$3]++) racks++
            if ($1 >= first + 0 || $9 == "leaving" || $11 !~ /^in /) next
            stays[$1] = 1
            if (!kept[$3]++) racks_left++
        }
        END {
            for (id = 0; id < first + 0; id++) if (!stays[id]) refuse("node " id " is down or leaving. See martlet cluster status")
            if (factor > first + 0) refuse(first " nodes would remain, fewer than the replication factor of " widest " (" factor "). Lower it with martlet topics reassign")
            if (racks_left < racks && racks_left < factor) refuse("the number of racks would fall from " racks " to " racks_left ". Lower replicas by one at a time")
        }' >&2
}

decommission() {
    local id members
    members=$(removable_members "$@")
    for id in $members; do
        record_also leaving "$id"
        martlet cluster remove-node "$id" || fail "Repeat the command to finish, or go back to the former number of replicas."
    done
}

# Cancels a removal, or lets a decommissioned node join again. Until then, its pod does not become ready.
admit() {
    record_also joining "$1"
    tolerate 'there is no node' martlet cluster activate "$1"
    record leaving "$(without "$(recorded leaving)" "$1")"
}

# The nodes that get a share of the replicas.
added_nodes() { [ "$REBALANCE" = false ] || seq 3 $((REPLICAS - 1)); }
