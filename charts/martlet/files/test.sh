# shellcheck shell=bash
# Checks the cluster's health, writes a record through each node, and reads them all in a consumer group.
set -eu
martlet cluster status
topic=helm-test-$(date +%s)
martlet topics create "$topic" --partitions "$REPLICAS" --replication-factor $((REPLICAS < 3 ? REPLICAS : 3))
trap 'martlet topics delete "$topic"' EXIT
ids=$(seq 0 $((REPLICAS - 1)))
for id in $ids; do
    martlet produce "$topic" --partition "$id" --value "$id" --bootstrap "$(echo "$MARTLET_BOOTSTRAP" | sed "s/[.]/-$id./")"
done
consumed=$(martlet consume "$topic" --group "$topic" | sort -n)
martlet groups delete "$topic"
[ "$consumed" = "$ids" ] || { echo "expected one record from each node, but read: $consumed" >&2; exit 1; }
