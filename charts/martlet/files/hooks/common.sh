# shellcheck shell=bash
# The files of this directory are put before prepare.sh and configure.sh. Variables in capitals describe the wanted release (_hook-pod.tpl).
set -euf
shopt -s inherit_errexit
: "${MOUNTS:=/etc/martlet}" "${PATIENCE:=60}"
cd "$(mktemp -d)"

fail() {
    printf '%s\n' "$@" >&2
    exit 1
}

refuse() { fail "$@" "The cluster has not changed."; }

# tolerate PATTERN COMMAND...: the command may fail only with a matching message.
tolerate() {
    local output
    if output=$("${@:2}" 2>&1); then
        echo "$output"
    elif ! grep -qE "$1" <<<"$output"; then
        fail "$output"
    fi
}

# Prints the distinct lines of all arguments.
union() { printf '%s\n' "$@" | awk 'NF && !seen[$0]++'; }

# Prints the lines of the first argument that the second lacks.
without() {
    local line
    union "$1" | while IFS= read -r line; do
        grep -qxF -- "$line" <<<"$2" || printf '%s\n' "$line"
    done
}

# each LINES COMMAND...: runs the command with the words of each line.
each() {
    local words
    while read -ra words; do
        [ "${#words[@]}" = 0 ] || "${@:2}" "${words[@]}" </dev/null
    done <<<"$1"
}
