import Foundation
package import Testing

extension Trait where Self == ConditionTrait {
    /// For a test or a suite that takes seconds or minutes without optimisation. It runs only with `MARTLET_SLOW_TESTS=1`.
    ///
    /// `MARTLET_SEEDS` and `MARTLET_MEASURE` imply that, so that the command which a failed test prints does repeat it.
    package static var slow: Self {
        let environment = ProcessInfo.processInfo.environment
        let isImplied = environment["MARTLET_SEEDS"] != nil || environment["MARTLET_MEASURE"] != nil
        let isEnabled = environment["MARTLET_SLOW_TESTS"].map { $0 == "1" } ?? isImplied
        // scripts/lib/slow_tests.py finds the slow tests by this comment.
        return .enabled(if: isEnabled, "slow: set MARTLET_SLOW_TESTS=1")
    }
}
