# Sourced by the smoke tests: checks that are timed and counted. The caller removes the folder $work.
# shellcheck shell=bash

work=$(mktemp -d)
passed=0 failed=0

seconds() { echo "$((($(date +%s%N) - $1) / 100000000))" | sed -E 's/^(.)$/0\1/; s/(.)$/.\1/'; }

# check WHAT COMMAND...: a line that says whether the command succeeds, and what it said if not.
check() {
    local what=$1 begun
    shift
    begun=$(date +%s%N)
    if "$@" >"$work/said" 2>&1; then
        passed=$((passed + 1))
        printf 'ok    %s (%s s)\n' "$what" "$(seconds "$begun")"
    else
        failed=$((failed + 1))
        printf 'FAIL  %s (%s s)\n' "$what" "$(seconds "$begun")"
        tail -8 "$work/said" | sed 's/^/      /'
    fi
}

# retry SECONDS COMMAND...: until it succeeds.
retry() {
    local end=$((SECONDS + $1))
    shift
    until "$@"; do
        [ "$SECONDS" -lt "$end" ] || return 1
        sleep 0.3
    done
}

# Ends the script with the count.
conclude() {
    echo "$passed passed, $failed failed"
    exit $((failed > 0))
}
