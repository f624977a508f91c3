import Environment
import Replication
import Testing

/// Who may serve readers without a leader: only where nobody can lead, neither here nor unheard elsewhere.
@Suite struct PresenceTests {
    private static let three = [NodeID(1), NodeID(2), NodeID(3)]

    private static func presence(living: [Int32] = [], gone: [Int32] = []) -> Presence {
        var presence = Presence(own: NodeID(1))
        presence.living = Set(living.map { NodeID($0) })
        presence.gone = Set(gone.map { NodeID($0) })
        return presence
    }

    @Test func aNodeThatHearsNoPeerMayBeIsolated() {
        let alone = Self.presence()
        #expect(alone.lacksMajority(Self.three) && alone.mayBeLedElsewhere(Self.three))
        #expect(alone.readOnlyServer(of: Self.three) == nil)
    }

    @Test func theSurvivorServesReadsWhenTheOthersHaveExited() {
        #expect(Self.presence(gone: [2, 3]).readOnlyServer(of: Self.three) == NodeID(1))
        // One that is silent cannot lead alone.
        #expect(Self.presence(gone: [2]).readOnlyServer(of: Self.three) == NodeID(1))
    }

    @Test func whereAMajorityIsHeardOneIsElected() {
        #expect(Self.presence(living: [2], gone: [3]).readOnlyServer(of: Self.three) == nil)
        #expect(Self.presence(gone: [2, 3]).readOnlyServer(of: [NodeID(1)]) == nil)
    }

    @Test func severalThatAreLeftNameTheSameOne() {
        let five = (1...5 as ClosedRange<Int32>).map { NodeID($0) }
        var other = Presence(own: NodeID(2))
        other.living = [NodeID(1)]
        other.gone = [NodeID(3), NodeID(4), NodeID(5)]
        #expect(Self.presence(living: [2], gone: [3, 4, 5]).readOnlyServer(of: five) == NodeID(1))
        #expect(other.readOnlyServer(of: five) == NodeID(1))
        // Who has no replica knows whom to name, too.
        #expect(Self.presence(living: [2], gone: [3, 4]).readOnlyServer(of: [NodeID(2), NodeID(3), NodeID(4)]) == NodeID(2))
    }

    @Test func aNodeThatEndedIsGoneUntilItIsHeardOrSilent() {
        let table = PeerTable()
        #expect(table.note(NodeID(2), isRefused: true, at: .origin) && table.isLost(NodeID(2)))
        #expect(table.presence(seenBy: NodeID(1)).gone == [NodeID(2)])
        #expect(!table.note(NodeID(2), isRefused: true, at: .origin), "no news")
        #expect(table.note(NodeID(2), isRefused: false, at: .origin) && table.presence(seenBy: NodeID(1)).gone.isEmpty)
        #expect(table.heard(NodeID(2), at: .origin))
        #expect(!table.note(NodeID(2), isRefused: true, at: .origin), "it lives, wherever it listens")
    }
}
