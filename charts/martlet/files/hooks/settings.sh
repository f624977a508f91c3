# shellcheck shell=bash
# Checks that the wanted image can run the wanted settings, in this cluster.

# `martlet serve` validates its settings before it opens its data directory or any socket, so with an impossible directory it exits either way.
check_settings() {
    local output
    # The wanted release's Secrets and cloud role may not exist yet.
    echo placeholder >secret
    sed -E 's#/etc/martlet/(tls|external-tls|crl|admin)/[a-z.]+#secret#; s#^(archive\.credentials:).*#\1 keys#' <<<"$SETTINGS" >config.yaml
    output=$(AWS_ACCESS_KEY_ID=placeholder AWS_SECRET_ACCESS_KEY=placeholder \
        martlet serve --config config.yaml --node-id 0 --data-dir /dev/null/none 2>&1) || case $output in
    *"the data directory /dev/null/none cannot be used"*) ;;
    # Unknown settings and invalid values are reported before this.
    *"cannot be read: no such file"*)
        [ "$HAS_EXTRA_VOLUMES" = true ] || refuse "$output; mount the file with extraVolumes and extraVolumeMounts"
        echo "the files in extraVolumes are not checked"
        ;;
    *) refuse "$output" "Correct \`config\` in the values; \`martlet settings\` lists all settings." ;;
    esac
}

# trial_status CLIENT-PROPERTIES OPTION...: starts an empty node on loopback, and prints the status that a client gets from it.
trial_status() (
    martlet=(env -i "PATH=$PATH" "TMPDIR=$PWD" martlet)
    echo "$1" >trial.properties
    rm -f trial.json
    "${martlet[@]}" serve --ephemeral --cores 1 --ready-file trial.json "${@:2}" >trial.log 2>&1 &
    until [ -s trial.json ]; do
        kill -0 $! 2>/dev/null || fail "$(cat trial.log)"
        sleep 0.1
    done
    trap 'kill $!; wait' EXIT
    address=$(sed -E 's/.*"bootstrap":"([^"]*)".*/\1/' trial.json)
    "${martlet[@]}" cluster status --bootstrap "$address" --command-config trial.properties --timeout 10 --output json
)

# Prints a number of the JSON on standard input.
json_number() { sed -nE "s/.*\"$1\":([0-9]+).*/\1/p"; }

# An image rejects a feature-level-max below the lowest level at which it serves.
serves_at_level() {
    local output
    output=$(env -i "PATH=$PATH" martlet serve --feature-level-max "$1" --data-dir /dev/null/none 2>&1) || true
    [[ $output == *"the data directory /dev/null/none cannot be used"* ]]
}

check_feature_level() {
    local limit status supported level
    limit=${MARTLET_FEATURE_LEVEL_MAX:-$(sed -nE 's/^feature-level-max: "?([0-9]+).*/\1/p' <<<"$SETTINGS")}
    status=$(trial_status security.protocol=PLAINTEXT --listen 127.0.0.1:0 ${limit:+--feature-level-max "$limit"})
    supported=$(json_number knowsFeatureLevel <<<"$status")
    # An unhealthy cluster reports its level too.
    level=$(martlet cluster status --timeout 10 --output json | json_number featureLevel)
    [ -n "$level" ] || return 0
    serves_at_level "$level" || refuse "The cluster is at feature level $level, which is too low for a rolling upgrade to the wanted image." \
        "First upgrade to release 0.8.0 without feature-level-max, and then repeat this command." \
        "Or stop all nodes: see \"Upgrade from an older release\" in docs/reference/helm-chart.md."
    [ "$level" -le "$supported" ] || refuse "The cluster is at feature level $level, and the wanted nodes would support only $supported." \
        "Upgrade with the wanted values, but keep the running image and feature-level-max."
}

has_archive() { grep -q '^archive:' <<<"$(pod_field "$1" metadata.annotations.martlet/settings)"; }

check_archive() {
    local topics
    if [ -z "$(pods has_archive)" ] || grep -q '^archive:' <<<"$SETTINGS"; then return 0; fi
    topics=$(martlet topics list)
    topics=$(awk 'NR > 1 { print $1 }' <<<"$topics" | xargs -r martlet topics describe --)
    topics=$(awk '$2 == "id" { topic = $1 } $1 == "remote.storage.enable" && $3 == "true" { print topic }' <<<"$topics")
    [ -z "$topics" ] || refuse "Without tieredStorage, archived records would be unreadable. Keep it, or first delete them:" \
        "$(sed 's/.*/  martlet topics alter & -c remote.storage.enable=false -c remote.log.delete.on.disable=true/' <<<"$topics")"
}
