# shellcheck shell=bash
# Helm can reuse values, but a consent is for one upgrade. It counts only if it differs from that of the last revision that was applied.
declare -A consents=([allowOutage]=$ALLOW_OUTAGE [allowSecurityDowngrade]=$ALLOW_DOWNGRADE)

has_consent() { [ "${consents[$1]}" != false ] && [ "${consents[$1]}" != "$(recorded "$1")" ]; }

# Prints the assignment that would count.
fresh_consent() {
    if [ "$(recorded "$1")" = true ]; then
        echo "$1=again (true is left from an earlier upgrade)"
    else
        echo "$1=true"
    fi
}

use_up_consents() {
    local name
    for name in "${!consents[@]}"; do
        [ "${consents[$name]}" = false ] || record "$name" "${consents[$name]}"
    done
}

# Until a revision has finished, Helm reuses the values of the one before it.
forget_withdrawn_consents() {
    local name
    for name in "${!consents[@]}"; do
        [ "${consents[$name]}" != false ] || record "$name" ""
    done
}
