# shellcheck shell=bash
# Lets the next image validate the next settings, which are in SETTINGS. `martlet serve` does that before it opens its data directory or any
# socket, so with an impossible directory it exits either way.
set -eu
cd "$(mktemp -d)"
printf '%s\n' "$SETTINGS" >config.yaml
# The next release's Secrets and cloud role may not exist yet.
echo placeholder >secret
export AWS_ACCESS_KEY_ID=placeholder AWS_SECRET_ACCESS_KEY=placeholder
sed -Ei 's#/etc/martlet/(tls|admin)/[a-z.]+#secret#; s#^(archive\.credentials:).*#\1 keys#' config.yaml
unset MARTLET_TLS_CA
output=$(martlet serve --config config.yaml --node-id 0 --data-dir /dev/null/none 2>&1) || case $output in
*"the data directory /dev/null/none cannot be used"*) echo "the settings are valid" ;;
# Unknown settings and invalid values are reported before this.
*"cannot be read: no such file"*)
    [ "$HAS_EXTRA_VOLUMES" = true ] || { echo "$output; mount the file with extraVolumes and extraVolumeMounts" >&2; exit 1; }
    echo "the files in extraVolumes are not checked"
    ;;
*)
    printf '%s\n' "$output" "Nothing has changed. Correct \`config\` in the values; \`martlet settings\` lists all settings." >&2
    exit 1
    ;;
esac
