import Coordination
import Environment
import NIOCore
import Replication
import Synchronization

/// Questions between nodes, and their answers. Numbered apart from those to the controller. Any thread.
final class PeerRequests: Sendable {
    /// All numbers below are of questions to the controller.
    static let first: UInt64 = 1 << 63

    private struct Question {
        var node: NodeID
        var endsWithNode: Bool
        /// Nil: it will not be answered.
        var take: @Sendable (ByteBuffer?) -> Void
    }

    private struct State {
        var next = PeerRequests.first
        var open: [UInt64: Question] = [:]
    }

    private let environment: any NodeEnvironment
    private let peers: any PeerLinks
    private let state = Mutex(State())

    init(_ environment: any NodeEnvironment, _ peers: any PeerLinks) { (self.environment, self.peers) = (environment, peers) }

    /// Asks another node.
    ///
    /// - Parameters:
    ///   - endsWithNode: `done` gets nil when the node is not heard from any more, too: another is to be asked.
    ///   - read: what an answer says.
    ///   - done: gets nil if it cannot be read: an older release answers so to what it does not know. Else never called if there is no answer.
    /// - Returns: the question's number, for ``close(_:)`` when nobody waits any more.
    func ask<Answer>(
        _ node: NodeID, _ question: ByteBuffer, endsWithNode: Bool = false,
        read: @escaping @Sendable (ByteBuffer) throws(EntryCodingError) -> Answer,
        done: @escaping @Sendable (Answer?) -> Void
    ) -> UInt64 {
        let number = state.withLock { state in
            defer { state.next += 1 }
            state.open[state.next] = Question(node: node, endsWithNode: endsWithNode) { [environment] answer in
                guard let answer else { return done(nil) }
                do throws(EntryCodingError) {
                    done(try read(answer))
                } catch {
                    environment.log(.debug, "cannot decode a response from node \(node): \(error)")
                    done(nil)
                }
            }
            return state.next
        }
        peers.send(PeerFrame(notes: [.request(number: number, question)]), to: node)
        return number
    }

    /// Answers another node's question.
    func answer(_ number: UInt64, of peer: NodeID, _ answer: ByteBuffer) {
        peers.send(PeerFrame(notes: [.answer(number: number, answer)]), to: peer)
    }

    /// - Returns: who awaits the answer; nil if nobody does (any more).
    @discardableResult
    func close(_ number: UInt64) -> (@Sendable (ByteBuffer?) -> Void)? { state.withLock { $0.open.removeValue(forKey: number)?.take } }

    /// The node is not heard from any more.
    func lost(_ node: NodeID) {
        let unanswered = state.withLock { state in
            let numbers = state.open.filter { $0.value.node == node && $0.value.endsWithNode }.keys.sorted()
            return numbers.compactMap { state.open.removeValue(forKey: $0)?.take }
        }
        for take in unanswered { take(nil) }
    }
}
