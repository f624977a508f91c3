package import Coordination
package import Environment
import NIOCore
import Raft
import Replication

// Both sides of delegation: sending this node's operations to the controller, and handling those of other nodes.

extension MetadataMachine {
    /// The timeout of a delegated operation. Clients' timeouts are longer.
    private static let patience: Duration = .seconds(5)

    /// Sends an operation to the controller. Calls `done` once this node has applied the result, so that its clients read their own writes.
    func delegate<Value>(
        _ decide: @escaping (MetadataImage) -> MetadataDecision<Value>, done: @escaping (Result<Value, MetadataError>) -> Void
    ) {
        var value: Value?
        delegation.add(
            Delegation.Operation(
                decide: { image in
                    let decision = decide(image)
                    value = decision.value
                    return decision.commands
                },
                done: { result in
                    done(
                        result.map {
                            guard let value else { violated("a completed operation must have a result") }
                            return value
                        })
                }, deadline: environment.clock.now + Self.patience))
        replica.wakeCore()
    }

    /// Called once per turn, after the log has been applied.
    /// - Returns: when to call it next.
    package func timePassed(at now: Instant) -> Instant? {
        guard !delegation.isEmpty else { return nil }
        if isLeading {
            for operation in delegation.takeAll() { carryOut(operation) }
        } else {
            let leader = replica.leader?.node
            if let message = delegation.proceed(image, leader: leader == replica.node ? nil : leader, at: now) {
                sendRequest(message.to, message.number, message.request)
            }
        }
        for (operation, result) in delegation.takeFinished() { operation.done(result) }
        return delegation.due(at: now)
    }

    private func carryOut(_ operation: Delegation.Operation) {
        perform({ image in MetadataDecision(operation.decide(image), ()) }, done: operation.done)
    }

    /// Handles the controller's response to a request of this node.
    package func receive(_ response: ControllerResponse, to number: UInt64) {
        delegation.answered(number, response.outcome, version: response.version)
        replica.wakeCore()
    }

    /// Handles another node's request, or the error that decoding it gave.
    package func handle(_ request: Result<ControllerRequest, EntryCodingError>, respond: @escaping (ControllerResponse) -> Void) {
        guard isLeading else { return respond(ControllerResponse(.notController)) }
        let (version, commands): (UInt64?, [MetadataCommand])
        do throws(EntryCodingError) {
            switch try request.get() {
            case .confirm:
                version = nil
                commands = []
            case .propose(let seen, let encoded):
                var decoded: [MetadataCommand] = []
                for command in encoded { decoded.append(try MetadataCommand(decoding: command)) }
                version = seen
                commands = decoded
            }
        } catch {
            environment.log(.warning, "metadata: cannot decode a request from another node: \(error)")
            return respond(ControllerResponse(.unreadable))
        }
        perform { image in
            MetadataDecision(image.version == version ? commands : [], image.version)
        } done: { result in
            switch result {
            case .success(let version): respond(ControllerResponse(.stands, version: version))
            case .failure(.refused(.diskFull)): respond(ControllerResponse(.diskFull))
            case .failure(.refused(.raft(.uncommittedBytesLimit))): respond(ControllerResponse(.overloaded))
            case .failure: respond(ControllerResponse(.notController))
            }
        }
    }
}
