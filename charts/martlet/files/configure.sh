# shellcheck shell=bash
# Runs after an installation, an upgrade or a rollback. Every step can be repeated.
set -euf
for user in $USERS; do
    martlet users set "$user" --timeout 240 <"/etc/martlet/passwords/$user"
done
echo "$ACLS" | while read -r acl; do
    [ -z "$acl" ] || martlet acls add $acl
done
[ "$REBALANCE" = true ] || exit 0
for id in $(seq 3 $((REPLICAS - 1))); do
    martlet cluster add-node "$id" --timeout 240
done
