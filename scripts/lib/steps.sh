# Runs the steps of a test run, times them, and adds up their counts. Sourced after common.sh.
# A step prints "N passed, N failed" or "N passed, N failed, N skipped" on a line of its own; the last such line counts.
# shellcheck shell=bash

# Logs, JUnit reports and times of the last run.
RESULTS=$ROOT/.build/test-results

# A second run would delete the results of the first.
lock_results() {
    mkdir -p "$(dirname "$RESULTS")"
    exec 8>"$RESULTS.lock"
    flock --nonblock 8 || die "another test run is using $RESULTS: wait for it, or use another worktree"
}

start_run() {
    lock_results
    rm -rf "$RESULTS"
    mkdir -p "$RESULTS"
    : >"$RESULTS/steps"
}

junit() { python3 "$ROOT/scripts/lib/junit.py" "$@"; }

# log_of NAME: where the output of a step is kept.
log_of() { echo "$RESULTS/$(tr -cs 'A-Za-z0-9\n' - <<<"$1").log"; }

# record NAME SECONDS PASSED FAILED SKIPPED
record() { printf '%s\t%s\t%s\t%s\t%s\n' "$2" "$3" "$4" "$5" "$1" >>"$RESULTS/steps"; }

# step NAME COMMAND...: a step that fails without counting a failure, or that counts nothing, counts as one failure.
step() {
    local name=$1 began=$SECONDS status=0 log line passed failed skipped
    shift
    log=$(log_of "$name")
    say "$name"
    "$@" 2>&1 | tee "$log" || status=$?
    line=$(grep -aE '^[0-9]+ passed, [0-9]+ failed(, [0-9]+ skipped)?$' "$log" | tail -n 1 || true)
    read -r passed failed skipped _ < <(sed -E 's/[^0-9]+/ /g' <<<"${line:-0 0} 0")
    if [ "$failed" -eq 0 ] && { [ "$status" -ne 0 ] || [ $((passed + skipped)) -eq 0 ]; }; then failed=1; fi
    record "$name" $((SECONDS - began)) "$passed" "$failed" "$skipped"
}

# finish_run [NOTE]: prints the slowest tests, the time of each step, the skips, the failures, the note and, last, the count.
# Fails unless tests ran and all passed.
finish_run() {
    local reports skips failures
    mapfile -t reports < <(find "$RESULTS" -name '*.xml' ! -name '*.untimed.xml' -size +0)
    printf '\nThe slowest tests:\n'
    junit slowest "${reports[@]}" || say "a report in $RESULTS is cut short"
    printf '\nThe steps (logs in %s):\n' "${RESULTS#"$ROOT"/}"
    awk -F'\t' '{ printf "%7d s  %s%s\n", $1, $5, ($3 ? "  (" $3 " FAILED)" : "") }' "$RESULTS/steps"
    printf '%7d s  in all\n' "$SECONDS"
    skips=$(junit skips "$RESULTS") || skips="  they cannot be listed"
    [ -z "$skips" ] || printf '\nThe skipped tests:\n%s\n' "$skips"
    failures=$(junit failures "$RESULTS") || failures="  they cannot be listed"
    [ -z "$failures" ] || printf '\nThe failures:\n%s\n' "$failures"
    [ -z "${1:-}" ] || printf '\n%s\n' "$1"
    awk -F'\t' '
        { passed += $2; failed += $3; skipped += $4 }
        END {
            printf "\n%d passed, %d failed%s\n", passed, failed, (skipped ? ", " skipped " skipped" : "")
            exit !(passed > 0 && failed == 0)
        }' "$RESULTS/steps"
}
