# The steps with real clients. Sourced after steps.sh.
# shellcheck shell=bash

# pytest REPORT ARGUMENT...: counts by the report, so that a run that ended early cannot pass for a whole one.
pytest() (
    report=$RESULTS/$1.xml status=0
    cd "$ROOT/Tests/Clients" || exit
    timeout --foreground --kill-after=20 2700 "$ROOT/.build/clients-venv/bin/python" -m pytest -q --junit-xml="$report" "${@:2}" || status=$?
    junit count "$report"
    return $status
)

# Prints the place for the files of tests that do not measure: in memory if there is room. Otherwise their syncs and deletions wait for each
# other, and the speed of the disk decides how long the run takes.
fast_temporary_directory() {
    if [ -z "${TMPDIR:-}" ] && ! grep -q '^[^ ]* /dev/shm .*noexec' /proc/mounts &&
        [ "$(df --output=avail --block-size=1G /dev/shm | tail -n 1)" -ge 8 ]; then
        echo /dev/shm
    else
        echo "${TMPDIR:-/tmp}"
    fi
}

# The tests of Tests/Clients/quick.txt.
quick_client_step() {
    TMPDIR=$(fast_temporary_directory) step "client tests of each feature" pytest quick --part=quick --numprocesses=3 --dist=loadfile --no-loadscope-reorder
}

# client_steps [PYTEST ARGUMENT...]: each kind of test gets as many workers as two cores can bear without disturbing it (Tests/Clients/harness/kinds.py).
# The kinds that leave the most processor time come first, because scripts/test has work for it in the background.
client_steps() {
    local by_file=(--dist=loadfile --no-loadscope-reorder "$@") fast
    fast=$(fast_temporary_directory)
    step "client tests that measure" pytest measures --kind=measures --numprocesses=2 "${by_file[@]}"
    TMPDIR=$fast step "client tests that sleep" pytest sleeps --kind=sleeps --numprocesses=5 "${by_file[@]}"
    TMPDIR=$fast step "client tests that compute" pytest computes --kind=computes --numprocesses=3 "${by_file[@]}"
    [ -n "${NO_BEHAVIOUR:-}" ] || step "replay of Kafka's recorded behaviour" "$ROOT/scripts/suites/behaviour"
}
