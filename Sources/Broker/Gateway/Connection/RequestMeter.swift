package import Environment
package import KafkaProtocol

/// The request counters and latencies of one core. Confined to that core; metrics are computed from a copy.
package struct RequestMeter: Sendable {
    /// An API, and the first error in one of its responses.
    package struct Failure: Hashable, Sendable {
        package var apiKey: ApiKey
        package var error: ErrorCode
    }

    /// Requests of one API that arrived in the same read and were answered in the current turn.
    private struct CompletedRequests {
        var apiKey: ApiKey
        var receivedAt: Instant
        var count: Int
    }

    /// The time from reading a request to the end of the turn that answered it. Indexed by API key.
    private var durations = Array(repeating: DurationHistogram(), count: Int(ApiKey.allCases.map(\.rawValue).max() ?? 0) + 1)
    package private(set) var failures: [Failure: UInt64] = [:]
    private var answered: [CompletedRequests] = []

    /// The APIs that have served a request, in order of key.
    package var byAPI: [(apiKey: ApiKey, durations: DurationHistogram)] {
        durations.enumerated().compactMap { number, durations in
            guard durations.count > 0, let apiKey = ApiKey(rawValue: Int16(number)) else { return nil }
            return (apiKey, durations)
        }
    }

    mutating func answered(_ apiKey: ApiKey, receivedAt: Instant, error: ErrorCode = .none) {
        if let last = answered.indices.last, answered[last].apiKey == apiKey, answered[last].receivedAt == receivedAt {
            answered[last].count += 1
        } else {
            answered.append(CompletedRequests(apiKey: apiKey, receivedAt: receivedAt, count: 1))
        }
        if !error.isNone { failures[Failure(apiKey: apiKey, error: error), default: 0] += 1 }
    }

    /// Records the durations of this turn's responses, so that the clock is read only once per turn.
    mutating func turnEnds(at now: Instant) {
        for group in answered {
            let took = max(0, now.nanoseconds &- group.receivedAt.nanoseconds)
            durations[Int(group.apiKey.rawValue)].note(nanoseconds: took, times: group.count)
        }
        answered.removeAll(keepingCapacity: true)
    }
}
