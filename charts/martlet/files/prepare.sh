# shellcheck shell=bash
# Runs before an upgrade or a rollback. The mounted ConfigMap still describes the running release, and the variables describe the next one.
# It contacts the cluster only if they differ, so that an upgrade can repair a cluster that is down.
set -euf
running=/etc/martlet/chart
# Argo CD also runs this hook before the first installation.
[ -e $running/replicas ] || exit 0
before=$(cat $running/replicas)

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

for id in $(seq $((before - 1)) -1 "$REPLICAS"); do
    martlet cluster remove-node "$id"
done
# A node that was decommissioned earlier does not become ready until it is admitted again.
for id in $(seq "$before" $((REPLICAS - 1))); do
    martlet cluster add-node "$id" --admit-only
done

[ -n "${MARTLET_USER:-}" ] || exit 0
# Add first, so that replacing an ACL interrupts no client.
without "$ACLS" "$(cat $running/acls)" | while read -r acl; do martlet acls add $acl; done
without "$(cat $running/acls)" "$ACLS" | while read -r acl; do tolerate 'no such ACL' martlet acls remove $acl; done
for user in $(without "$(cat $running/users)" "$USERS"); do
    tolerate 'there is no user' martlet users delete "$user"
done
