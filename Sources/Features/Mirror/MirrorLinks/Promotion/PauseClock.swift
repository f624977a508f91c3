import ClusterMetadata
import Environment
import KafkaProtocol

/// Measures how long the writes of topics have been paused. Every node runs it, so a new controller does not extend a pause.
struct PauseClock {
    private var pauses: [KafkaUUID: (serial: UInt64, seenAt: Instant, earlier: Duration)] = [:]
    private var hasObserved = false

    var isEmpty: Bool { pauses.isEmpty }

    /// - Parameter paused: all topics whose writes are paused now.
    mutating func observe(_ paused: [LinkedTopic], at now: Instant, drainMax: Duration) {
        let known = exchange(&pauses, with: [:])
        for topic in paused {
            let id = topic.record.id
            let serial = topic.state.serial
            // A node that starts during a drain does not know its age, and leaves it just the time for one poll of the leaders.
            let earlier: Duration = !hasObserved && topic.state.phase == .draining ? drainMax - drainMax / 4 : .zero
            if let pause = known[id], pause.serial == serial { pauses[id] = pause } else { pauses[id] = (serial, now, earlier) }
        }
        hasObserved = true
    }

    func contains(_ topic: LinkedTopic) -> Bool { pauses[topic.record.id] != nil }

    func age(of topic: LinkedTopic, at now: Instant) -> Duration {
        guard let pause = pauses[topic.record.id] else { return .zero }
        let seen: Duration = now - pause.seenAt
        return seen + pause.earlier
    }
}
