# shellcheck shell=bash
# Helm can reuse values, but a consent is for one upgrade. It counts only if it differs from that of the last revision that was applied.
declare -A consents=([allowOutage]=$ALLOW_OUTAGE [allowSecurityDowngrade]=$ALLOW_DOWNGRADE)

has_consent() { [ "${consents[$1]}" != false ] && [ "${consents[$1]}" != "$(recorded "used-$1")" ]; }

# Prints the assignment that would count.
fresh_consent() {
    if [ "$(recorded "used-$1")" = true ]; then
        echo "$1=again (true is left from an earlier upgrade)"
    else
        echo "$1=true"
    fi
}

use_up_consents() {
    local name
    for name in "${!consents[@]}"; do
        [ "${consents[$name]}" = false ] || record "used-$name" "${consents[$name]}"
    done
}

# Until a revision has finished, Helm reuses the values of the one before it.
forget_withdrawn_consents() {
    local name
    for name in "${!consents[@]}"; do
        [ "${consents[$name]}" != false ] || record "used-$name" ""
    done
}

# A rollback has no values, so an annotation consents. It names the StatefulSet's generation, which the rollback then ends.
has_rollback_consent() {
    local consent
    consent=$(field statefulset.metadata.annotations.martlet/allow-security-downgrade)
    [ -n "$consent" ] && [ "$consent" = "$(field statefulset.metadata.generation)" ]
}

rollback_consent_command() {
    echo "kubectl -n $NAMESPACE annotate --overwrite statefulset $NAME martlet/allow-security-downgrade=$(field statefulset.metadata.generation)"
}

# A rollback runs the hook of its target. Up to chart 0.8.0, that hook consents with the word `always`, unless the ledger has it as used.
withdraw_old_consents() {
    record allowOutage ""
    record allowSecurityDowngrade always
}
