# shellcheck shell=bash
# The declared topics. A line of TOPICS is NAME PARTITIONS REPLICATION-FACTOR KEY=VALUE..., where 0 stands for the cluster's default.
# No topic and no partition is ever deleted.

# Prints a line with the topic and the key for each declared setting.
topic_settings() { awk '{ for (i = 4; i <= NF; i++) print $1, substr($i, 1, index($i, "=") - 1) }' <<<"$TOPICS"; }

# reconcile_topic check|apply NAME PARTITIONS REPLICATION-FACTOR KEY=VALUE...
reconcile_topic() {
    local mode=$1 name=$2 partitions=$3 factor=$4 options=() listed partitions_now factor_now setting
    listed=$(martlet topics list)
    read -r _ partitions_now factor_now _ <<<"$(awk -v name="$name" 'NR > 1 && $1 "" == name ""' <<<"$listed")"
    if [ "$partitions" -gt "${partitions_now:-0}" ]; then options+=(--partitions "$partitions"); fi
    # The wanted release may bring the nodes for this, so only the template checks it.
    if [ "$mode" = apply ] && [ "$factor" != 0 ] && [ "$factor" != "$factor_now" ]; then
        options+=(--replication-factor "$factor" ${factor_now:+--allow-lower-fault-tolerance})
    fi
    for setting in "${@:5}"; do
        # It may also bring the archive or SeaweedMQ.
        if [[ $mode == check && $setting =~ ^(remote\.storage\.enable=true|seaweedmq\.) ]] && changes_template; then continue; fi
        options+=("--config=$setting")
    done
    if [ -z "$partitions_now" ]; then
        [ "$mode" = apply ] || options+=(--validate-only)
        martlet topics create "${options[@]}" -- "$name"
        return
    fi
    for setting in $(without "$(recorded topic-settings)" "$(topic_settings)" | awk -v name="$name" '$1 "" == name "" { print $2 }'); do
        options+=("--delete-config=$setting")
    done
    [ "${#options[@]}" -gt 0 ] || return 0
    [ "$mode" = apply ] || options+=(--dry-run)
    martlet topics alter "${options[@]}" -- "$name"
}

check_topics() { each "$TOPICS" reconcile_topic check >/dev/null; }

# A topic that is no longer declared keeps its settings: the default retention could delete its records.
configure_topics() {
    record_also topic-settings "$(topic_settings)"
    each "$TOPICS" reconcile_topic apply
    record topic-settings "$(topic_settings)"
}
