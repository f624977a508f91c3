# shellcheck shell=bash
# Fails unless all nodes from REPLICAS up to the running release's count, which is the argument, can be decommissioned. Changes nothing.
set -euf
last=$(($1 - 1))
for id in $(seq "$REPLICAS" $last); do
    # An interrupted upgrade may have decommissioned the node already.
    output=$(martlet cluster remove-node "$id" --dry-run 2>&1) || echo "$output" | grep -q 'is not part of the cluster' || { echo "$output" >&2; exit 1; }
done
[ $last -gt "$REPLICAS" ] || exit 0

# Each dry run has assumed that all other nodes stay.
nodes=$(martlet cluster nodes)
topics=$(martlet topics list)
partitions=$(echo "$topics" | awk 'NR > 1 { print $1 }' | xargs -r martlet topics describe --)
printf '%s\n' "$nodes" "$partitions" | awk -F '  +' -v first="$REPLICAS" -v last=$last '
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
