# shellcheck shell=bash
# Runs before an installation, an upgrade or a rollback. The mounted ConfigMap still describes the running release, and the variables describe the next one.
# It contacts the cluster only if they differ, so that an upgrade can repair a cluster that is down.
set -euf
sh -c "$CHECK_SETTINGS"
running=/etc/martlet/chart
[ -e $running/replicas ] || exit 0
before=$(cat $running/replicas)
sh -c "$CHECK_REMOVAL" check-removal "$before"

# Runs a command, which may fail only with the given text.
tolerate() {
    expected=$1
    shift
    output=$("$@" 2>&1) || echo "$output" | grep -q "$expected" || { echo "$output" >&2; exit 1; }
}
# Prints the lines of the first text that the second lacks.
without() {
    echo "$1" | while read -r line; do
        [ -z "$line" ] || echo "$2" | grep -qxF -- "$line" || echo "$line"
    done
}

# Add first: an invalid ACL must fail before any node is decommissioned, and replacing an ACL must interrupt no client.
if [ -n "${MARTLET_USER:-}" ]; then
    without "$ACLS" "$(cat $running/acls)" | while read -r acl; do martlet acls add $acl; done
fi

for id in $(seq $((before - 1)) -1 "$REPLICAS"); do
    martlet cluster remove-node "$id" && continue
    echo "Any node after $id is decommissioned already. Repeat the upgrade to finish, or bring it back with martlet cluster add-node." >&2
    exit 1
done
# A node that was decommissioned earlier does not become ready until it is admitted again.
for id in $(seq "$before" $((REPLICAS - 1))); do
    martlet cluster add-node "$id" --admit-only
done

[ -n "${MARTLET_USER:-}" ] || exit 0
without "$(cat $running/acls)" "$ACLS" | while read -r acl; do tolerate 'no such ACL' martlet acls remove $acl; done
for user in $(without "$(cat $running/users)" "$USERS"); do
    tolerate 'there is no user' martlet users delete "$user"
done
