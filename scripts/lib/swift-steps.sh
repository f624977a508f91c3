# The steps that run Swift tests. Sourced after steps.sh, in the root of the checkout.
# shellcheck shell=bash

# The quick step skips the tests with the trait `.slow`, and leaves a filter for them here.
SLOW_TESTS=$RESULTS/slow-swift-tests

# swift_tests BUILD REPORT ARGUMENT...: runs the test program itself, because `swift test` would lock the build folder against the other steps.
swift_tests() { "$1/martletPackageTests.xctest" --testing-library swift-testing --xunit-output "$2" "${@:3}"; }

# count_swift_tests REPORT
count_swift_tests() {
    local counts
    counts=$(junit count "$1")
    echo "$counts"
    if [ "${CI:-}" = true ] && [[ $counts != *" 0 skipped" ]]; then
        echo "No Swift test may be skipped in CI."
        return 1
    fi
}

quick_swift_tests() {
    local report=$RESULTS/swift.untimed.xml status=0
    MARTLET_SLOW_TESTS=0 swift_tests "$1" "$report" || status=$?
    python3 "$ROOT/scripts/lib/slow_tests.py" "$report" >"$SLOW_TESTS" || status=$?
    count_swift_tests "$report" && return $status
}

slow_swift_tests() {
    local report=$RESULTS/swift-slow.untimed.xml status=0
    [ -s "$SLOW_TESTS" ] || die "the quick Swift tests must run to their end first, because they list the slow ones"
    MARTLET_SLOW_TESTS=1 swift_tests .build/release "$report" --filter "$(<"$SLOW_TESTS")" || status=$?
    count_swift_tests "$report" && return $status
}

# quick_swift_steps BUILD. The tests start at once and share threads, so the time reported for one says nothing about it.
quick_swift_steps() { step "Swift tests" quick_swift_tests "$1"; }

slow_swift_step() { step "slow Swift tests" slow_swift_tests; }
