import Environment
import KafkaProtocol
import NIOCore
import Testing

@testable import ClusterMetadata

/// Operations of a node that does not lead, against a log that a leader writes.
struct DelegationTests {
    private final class Outcome {
        var results: [Result<Void, MetadataError>] = []
        var isDone: Bool { results.count == 1 }
        var hasSucceeded: Bool { if case .success = results.last { true } else { false } }
    }

    private let leader = NodeID(1)
    private var image = MetadataImage()
    private var delegation = Delegation()
    private var now = Instant.origin

    private static func registration(_ id: Int32) -> MetadataCommand {
        .registerNode(NodeRecord(id: NodeID(id), directory: 7, rack: nil, endpoints: []))
    }

    private mutating func ask(_ decide: @escaping (MetadataImage) -> [MetadataCommand]) -> Outcome {
        let outcome = Outcome()
        delegation.add(
            Delegation.Operation(decide: decide, done: { outcome.results.append($0) }, deadline: now + .seconds(5)))
        return outcome
    }

    private mutating func proceed(leader: NodeID? = NodeID(1)) -> Delegation.Message? {
        let message = delegation.proceed(image, leader: leader, at: now)
        for (operation, result) in delegation.takeFinished() { operation.done(result) }
        return message
    }

    /// An entry of the log comes.
    private mutating func apply(_ command: MetadataCommand) {
        delegation.sees(command.encoded(at: image.featureLevel), at: image.version)
        image.replay(command)
    }

    @Test("what was asked of the leader is done when the log has it, whether or not an answer came")
    mutating func theLogAnswers() {
        let outcome = ask { _ in [Self.registration(5)] }
        #expect(proceed()?.to == leader)
        #expect(proceed() == nil, "asked once")
        apply(Self.registration(5))
        _ = proceed()
        #expect(outcome.isDone && outcome.hasSucceeded)
    }

    @Test("the rejection of a distant controller arrives before the request is repeated, and so counts")
    mutating func distantRejection() throws {
        delegation.roundTrip = .milliseconds(300)
        let outcome = ask { _ in [Self.registration(5)] }
        let first = try #require(proceed())
        now = now + .milliseconds(301)
        #expect(proceed() == nil)
        delegation.answered(first.number, .diskFull, version: 0)
        _ = proceed()
        #expect(outcome.isDone && !outcome.hasSucceeded)
    }

    @Test("a lost question is asked again, with the same version, so that it cannot happen twice")
    mutating func asksAgain() throws {
        _ = ask { _ in [Self.registration(5)] }
        let first = try #require(proceed())
        now = now + .milliseconds(300)
        let second = try #require(proceed())
        guard case .propose(let a, _) = first.request, case .propose(let b, _) = second.request else {
            Issue.record("commands are proposed")
            return
        }
        #expect(a == b && first.number != second.number)
    }

    @Test("when somebody else comes first it is decided anew, on what is there now")
    mutating func anOvertakenOperationIsDecidedAgain() throws {
        var seen: [Int] = []
        let outcome = ask { image in
            seen.append(image.nodes.count)
            return [Self.registration(5)]
        }
        _ = proceed()
        apply(Self.registration(3))
        #expect(!outcome.isDone)
        let message = try #require(proceed())
        guard case .propose(let version, _) = message.request else {
            Issue.record("commands are proposed")
            return
        }
        #expect(version == image.version && seen == [0, 1])
        apply(Self.registration(5))
        _ = proceed()
        #expect(outcome.hasSucceeded)
    }

    @Test("a node that comes to lead takes up what is not in the log, and does not decide once more on what is")
    mutating func comesToLead() {
        let (made, open) = (ask { _ in [Self.registration(5)] }, ask { _ in [Self.registration(6)] })
        _ = proceed()
        // It stood in the old leader's log and in ours, and nobody has looked since.
        apply(Self.registration(5))
        let left = delegation.takeAll()
        for (operation, result) in delegation.takeFinished() { operation.done(result) }
        #expect(made.hasSucceeded)
        #expect(left.count == 1 && open.results.isEmpty)
    }

    @Test("an operation that changes nothing waits until this node has all that the leader had")
    mutating func confirmsReads() throws {
        let outcome = ask { _ in [] }
        let message = try #require(proceed())
        delegation.answered(message.number, .stands, version: image.version + 1)
        _ = proceed()
        #expect(!outcome.isDone)
        apply(Self.registration(3))
        // Decided on an image that was too old: once more.
        let again = try #require(proceed())
        delegation.answered(again.number, .stands, version: image.version)
        _ = proceed()
        #expect(outcome.hasSucceeded)
    }

    @Test("two equal operations of one node are told apart")
    mutating func equalOperations() {
        let allocation = MetadataCommand.allocateProducerIDs(node: NodeID(2), next: 1001)
        let first = ask { image in image.nextProducerID < 1001 ? [allocation] : [] }
        let second = ask { image in image.nextProducerID < 1001 ? [allocation] : [.allocateProducerIDs(node: NodeID(2), next: 2001)] }
        _ = proceed()
        apply(allocation)
        _ = proceed()
        #expect(first.hasSucceeded && !second.isDone)
        apply(.allocateProducerIDs(node: NodeID(2), next: 2001))
        _ = proceed()
        #expect(second.hasSucceeded)
    }

    @Test("without a leader, and when half of it was lost with one, its asker is told")
    mutating func failures() {
        let unasked = ask { _ in [Self.registration(5)] }
        #expect(proceed(leader: nil) == nil)
        now = now + .seconds(6)
        _ = proceed(leader: nil)
        guard case .failure(.notController) = unasked.results.last else {
            Issue.record("nothing can have happened")
            return
        }
        let torn = ask { _ in [Self.registration(5), Self.registration(6)] }
        _ = proceed()
        apply(Self.registration(5))
        apply(Self.registration(7))
        _ = proceed()
        guard case .failure(.outcomeUnknown) = torn.results.last else {
            Issue.record("half of it happened")
            return
        }
    }
}
