# shellcheck shell=bash
# Fails if the cluster's health verdict forbids a rolling restart for ATTEMPTS checks in a row, as martlet cluster upgrade does.
# A cluster that gives no verdict is not protected, so that an upgrade can repair it.
set -eu
for _ in $(seq "${ATTEMPTS:-30}"); do
    output=$(martlet cluster status --may-stop any --timeout 10 2>&1) && exit 0
    if ! echo "$output" | grep -q '^do not stop node'; then
        printf '%s\n' "$output" "The cluster's health was not checked." >&2
        exit 0
    fi
    sleep 1
done
printf '%s\n' "$output" "Restarting the pods now could cause an outage: fix these problems, or set allowOutage=true." >&2
exit 1
