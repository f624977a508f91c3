import Coordination
public import Environment
import NIOCore
import Replication
import Synchronization

/// Has other nodes try the addresses that this one tells clients, and theirs tried for them. Any thread.
public final class AddressProbes: Sendable {
    /// Tries the addresses of a node as a client would. `done` is told for each what keeps clients from that node there: "" if nothing does.
    public typealias Visit =
        @Sendable (
            _ addresses: [ClientAddress], _ node: NodeID, _ done: @escaping @Sendable ([String]) -> Void
        ) -> Void

    private struct State {
        var visit: Visit?
        /// Nodes for which addresses are being tried: one question of each at a time.
        var asking: Set<NodeID> = []
    }

    /// Addresses of one question that are tried; who has more hears nothing of the others.
    static let addressesMax = 8

    private let environment: any NodeEnvironment
    private let questions: PeerRequests
    private let state = Mutex(State())

    init(_ environment: any NodeEnvironment, _ questions: PeerRequests) {
        (self.environment, self.questions) = (environment, questions)
    }

    /// How addresses are tried, as whoever hosts the node can: until then, other nodes get no answer.
    public func areTried(by visit: @escaping Visit) { state.withLock { $0.visit = visit } }

    /// Has another node try addresses of this one.
    ///
    /// - Parameter done: as of ``Visit``. Never called if the node does not answer, or does not know the question.
    /// - Returns: to be called when the answer is not waited for any more.
    public func ask(
        _ peer: NodeID, toTry addresses: [ClientAddress], _ done: @escaping @Sendable ([String]) -> Void
    ) -> @Sendable () -> Void {
        let question = AddressCoding.question(Array(addresses.prefix(Self.addressesMax)))
        let number = questions.ask(peer, question, read: AddressCoding.troubles) { if let troubles = $0 { done(troubles) } }
        return { [questions] in questions.close(number) }
    }

    /// The same question of another node.
    func asked(_ question: ByteBuffer, number: UInt64, by peer: NodeID) {
        let addresses: [ClientAddress]
        do throws(EntryCodingError) {
            addresses = try AddressCoding.addresses(question)
        } catch {
            return environment.log(.warning, "cannot decode an address check request from node \(peer): \(error)")
        }
        let visit = state.withLock { state in state.visit.flatMap { state.asking.insert(peer).inserted ? $0 : nil } }
        visit?(Array(addresses.prefix(Self.addressesMax)), peer) { [self] troubles in
            state.withLock { _ = $0.asking.remove(peer) }
            questions.answer(number, of: peer, AddressCoding.answer(troubles))
        }
    }
}
