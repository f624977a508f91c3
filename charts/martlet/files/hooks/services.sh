# shellcheck shell=bash
# Helm compares only two revisions, so after a failed one it can overlook a Service. An external one would keep its load balancer.

delete_surplus_services() {
    local lines names name
    lines=$(request get /api/v1 "services?labelSelector=$SELECTOR")
    names=$(awk '$1 ~ /[.]metadata[.]name$/ { print $2 }' <<<"$lines" | sed -nE "/^$NAME-(ext-bootstrap|(ext-)?[0-9]+)\$/p")
    for name in $(without "$names" "$SERVICES"); do
        # An operator's own Service may have the same labels.
        grep -qxF ".items.$name.metadata.annotations.meta.helm.sh/release-name"$'\t'"$RELEASE" <<<"$lines" || continue
        if grep -qxF ".items.$name.metadata.annotations.helm.sh/resource-policy"$'\t'keep <<<"$lines"; then continue; fi
        request delete /api/v1 "services/$name"
        echo "deleted the Service $name, which an earlier revision left behind"
    done
}
