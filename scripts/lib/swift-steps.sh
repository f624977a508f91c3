# The steps that run Swift tests. Sourced after steps.sh, in the root of the checkout.
# shellcheck shell=bash

# Swift tests share one thread for each core. A test that awaits gets its next turn only after all tests that compute, minutes later and past its
# deadlines. So the files with such tests have a run of their own. A test's id ends in /FILE:LINE:COLUMN.
WAITING_TESTS="/($(grep -rlw await --include='*.swift' Tests | sed 's#.*/##' | sort -u | paste -sd'|')):"

# The tests that take too long without optimisation.
SLOW_TESTS="($(grep -v '^#' Tests/slow-tests.txt | grep . | paste -sd'|'))[/(]" || die "Tests/slow-tests.txt lists no test"

# swift_tests BUILD REPORT ARGUMENT...: runs the test program itself, because `swift test` would lock the build folder against the other steps.
swift_tests() {
    local report=$RESULTS/$2.xml status=0 counts
    "$1/martletPackageTests.xctest" --testing-library swift-testing --xunit-output "$report" "${@:3}" || status=$?
    counts=$(junit count "$report")
    echo "$counts"
    if [ "${CI:-}" = true ] && [[ $counts != *" 0 skipped" ]]; then
        echo "No Swift test may be skipped in CI."
        return 1
    fi
    return $status
}

# quick_swift_steps BUILD. The tests that compute start at once and share threads, so the time reported for one says nothing about it.
quick_swift_steps() {
    step "Swift tests that await sockets and clocks" swift_tests "$1" swift-awaits --no-parallel --filter "$WAITING_TESTS"
    step "Swift tests that compute" swift_tests "$1" swift-computes.untimed --skip "$WAITING_TESTS" --skip "$SLOW_TESTS"
}

slow_swift_step() {
    step "slow Swift tests" swift_tests .build/release swift-slow.untimed --skip "$WAITING_TESTS" --filter "$SLOW_TESTS"
}
