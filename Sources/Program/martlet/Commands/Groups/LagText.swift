import Browsing
import ClusterTools
import DisplayText

/// Lag as the commands print it. Each value in a table is one word, so that scripts can split the rows.
enum LagText {
    static let estimate = "~ marks an estimate: where an assigned partition has no committed offset, all of its records count as unread"

    static func records(_ lag: Int64?, isEstimate: Bool?) -> String { lag.map { "\(isEstimate == true ? "~" : "")\($0)" } ?? "-" }

    /// Such as `0s`, `4.2s`, `3m20s`, `5h12m` or `>=2d7h`.
    static func age(_ milliseconds: Int64?, isPartial: Bool? = nil) -> String {
        guard let milliseconds else { return "-" }
        let seconds = milliseconds / 1000
        let text =
            switch seconds {
            case ..<10 where milliseconds > 0: "\(seconds).\(milliseconds % 1000 / 100)s"
            case ..<60: "\(seconds)s"
            case ..<3600: "\(seconds / 60)m\(seconds % 60)s"
            case ..<86_400: "\(seconds / 3600)h\(seconds / 60 % 60)m"
            default: "\(seconds / 86_400)d\(seconds / 3600 % 24)h"
            }
        return isPartial == true ? ">=\(text)" : text
    }

    /// Explains missing ages on standard error.
    static func noteGaps(in ages: RecordAges.Measurement) {
        if let problem = ages.problem { Console.note(problem) }
        if !ages.forbidden.isEmpty { Console.note("the age of unread records needs Read on the topic: \(ages.forbidden.abridged)") }
        if ages.isOverBudget {
            Console.note("some ages were left out to save time: `martlet groups describe GROUP --age` reads all of them")
        }
    }
}
