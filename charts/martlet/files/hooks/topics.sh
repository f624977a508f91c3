# shellcheck shell=bash
# The declared topics. A line of TOPICS is NAME PARTITIONS KEY=VALUE..., where 0 partitions stand for the cluster's default, and one key may be
# replication-factor. A topic that is no longer declared stays as it is: even the default retention could delete its records.

# Prints KEY=VALUE for each of the topic's own settings.
own_settings() {
    local described
    described=$(martlet topics describe -- "$1")
    sed -nE 's/^  ([^ ]+) = /\1=/p' <<<"$described"
}

# Prints what the topic had before the chart set its keys: KEY=VALUE, or KEY if that was not set.
former_settings() { recorded topic-settings | awk -v name="$1" '$1 "" == name "" { print substr($0, length(name) + 2) }'; }

# setting_of KEY SETTINGS
setting_of() { awk -F = -v key="$1" '$1 == key' <<<"$2"; }

# remember_settings NAME PRESENT-SETTINGS KEY=VALUE...
remember_settings() {
    local setting present lines=()
    for setting in "${@:3}"; do
        present=$(setting_of "${setting%%=*}" "$2")
        [ -n "$(setting_of "${setting%%=*}" "$(former_settings "$1")")" ] || lines+=("$1 ${present:-${setting%%=*}}")
    done
    record_also topic-settings "${lines[@]}"
}

# restored_settings NAME KEY=VALUE...: prints the former settings whose keys are no longer declared.
restored_settings() {
    local setting
    former_settings "$1" | while IFS= read -r setting; do
        [ -n "$(setting_of "${setting%%=*}" "$(union "${@:2}")")" ] || echo "$setting"
    done
}

# topic_options check|apply PRESENT-FACTOR SETTING...: prints one option on each line.
topic_options() {
    local setting
    for setting in "${@:3}"; do
        case $1:$setting in
        # The wanted release may bring the nodes, the archive or SeaweedMQ that these need.
        check:replication-factor=*) ;;
        check:remote.storage.enable=true | check:seaweedmq.*=*) changes_template || echo "--config=$setting" ;;
        *:replication-factor | *:replication-factor="$2") ;;
        *:replication-factor=*) union "--$setting" "${2:+--allow-lower-fault-tolerance}" ;;
        *=*) echo "--config=$setting" ;;
        *) echo "--delete-config=$setting" ;;
        esac
    done
}

# reconcile_topic check|apply NAME PARTITIONS KEY=VALUE...
reconcile_topic() {
    local mode=$1 name=$2 listed partitions factor present="" restored=() options verb=create trial=--validate-only
    listed=$(martlet topics list)
    read -r _ partitions factor _ <<<"$(awk -v name="$name" 'NR > 1 && $1 "" == name ""' <<<"$listed")"
    if [ -n "$partitions" ]; then
        verb=alter
        trial=--dry-run
        present=$(own_settings "$name")$'\n'replication-factor=$factor
        mapfile -t restored < <(restored_settings "$name" "${@:4}")
    fi
    mapfile -t options < <(topic_options "$mode" "$factor" "${@:4}" "${restored[@]}")
    if [ "$3" -gt "${partitions:-0}" ]; then options+=(--partitions "$3"); fi
    if [ $verb = alter ] && [ "${#options[@]}" = 0 ]; then verb=""; fi
    if [ "$mode" = check ]; then
        [ -z "$verb" ] || martlet topics "$verb" "$trial" "${options[@]}" -- "$name" >/dev/null
        return
    fi
    remember_settings "$name" "$present" "${@:4}"
    [ -z "$verb" ] || martlet topics "$verb" "${options[@]}" -- "$name"
    record topic-settings "$(without "$(recorded topic-settings)" "$(restored_settings "$name" "${@:4}" | sed "s/^/$name /")")"
}
