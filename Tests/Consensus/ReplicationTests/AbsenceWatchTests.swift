import Environment
import Replication
import Testing

/// Of whom clients are told no more: who has been away for long, as far as this node can know.
@Suite struct AbsenceWatchTests {
    private static let three = [NodeID(1), NodeID(2), NodeID(3)]

    private static func presence(living: [Int32], gone: [Int32] = []) -> Presence {
        var presence = Presence(own: NodeID(1))
        presence.living = Set(living.map { NodeID($0) })
        presence.gone = Set(gone.map { NodeID($0) })
        return presence
    }

    private static func at(_ seconds: Double) -> Instant { .origin + .seconds(seconds) }

    @Test func aRestartingNodeIsNeverAbsent() {
        var watch = AbsenceWatch(patience: .seconds(9), silencePatience: .seconds(1))
        for restart in 0..<3 {
            let begin = Double(restart) * 20
            #expect(watch.look(for: Self.three, Self.presence(living: [2]), at: Self.at(begin)).isEmpty)
            #expect(watch.look(for: Self.three, Self.presence(living: [2]), at: Self.at(begin + 8.9)).isEmpty)
            #expect(watch.look(for: Self.three, Self.presence(living: [2, 3]), at: Self.at(begin + 9)).isEmpty)
        }
    }

    @Test func aNodeThatStaysDownIsAbsentUntilItIsHeardAgain() {
        var watch = AbsenceWatch(patience: .seconds(9), silencePatience: .seconds(1))
        _ = watch.look(for: Self.three, Self.presence(living: [2]), at: Self.at(1))
        #expect(watch.look(for: Self.three, Self.presence(living: [2]), at: Self.at(10)) == [NodeID(3)])
        #expect(watch.look(for: Self.three, Self.presence(living: [2, 3]), at: Self.at(11)).isEmpty)
    }

    @Test func anIsolatedNodeReportsOnlyPeersThatHaveExited() {
        var watch = AbsenceWatch(patience: .seconds(9), silencePatience: .seconds(1))
        _ = watch.look(for: Self.three, Self.presence(living: []), at: Self.at(0))
        // The others may hear each other, and serve: clients must find them.
        #expect(watch.look(for: Self.three, Self.presence(living: []), at: Self.at(60)).isEmpty)
        #expect(watch.look(for: Self.three, Self.presence(living: [], gone: [2]), at: Self.at(61)) == [NodeID(2)])
    }

    /// No restart begins so, and its clients wait for answers that do not come.
    @Test func anUnresponsiveNodeWithOpenConnectionsIsSoonAbsent() {
        var watch = AbsenceWatch(patience: .seconds(9), silencePatience: .seconds(1))
        let presence = Self.presence(living: [2])
        _ = watch.look(for: Self.three, presence, silent: [NodeID(3)], at: Self.at(0))
        #expect(watch.look(for: Self.three, presence, silent: [NodeID(3)], at: Self.at(0.9)).isEmpty)
        #expect(watch.look(for: Self.three, presence, silent: [NodeID(3)], at: Self.at(1)) == [NodeID(3)])
        // That its machine has meanwhile begun anew brings it back only when it is heard.
        #expect(watch.look(for: Self.three, Self.presence(living: [2], gone: [3]), at: Self.at(1.1)) == [NodeID(3)])
        #expect(watch.look(for: Self.three, Self.presence(living: [2, 3]), at: Self.at(1.2)).isEmpty)
    }

    @Test func aRemovedNodeIsForgotten() {
        var watch = AbsenceWatch(patience: .seconds(9), silencePatience: .seconds(1))
        _ = watch.look(for: Self.three, Self.presence(living: [2]), at: Self.at(0))
        #expect(watch.look(for: Self.three.dropLast(), Self.presence(living: [2]), at: Self.at(10)).isEmpty)
    }
}
