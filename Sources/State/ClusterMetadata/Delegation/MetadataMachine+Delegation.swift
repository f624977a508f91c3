package import Coordination
package import Environment
import NIOCore
import Raft
import Replication

// Both sides of delegation: sending this node's operations to the controller, and handling those of other nodes.

extension MetadataMachine {
    /// The timeout of an operation, unless its client has a longer one.
    private static let patience: Duration = .seconds(5)

    /// Sends an operation to the controller. Calls `done` once this node has applied the result, so that its clients read their own writes.
    func delegate<Value>(
        _ decide: @escaping (MetadataImage) -> MetadataDecision<Value>, done: @escaping (Result<Value, MetadataError>) -> Void
    ) {
        enqueue(makeOperation(decide, done: done))
    }

    /// Like ``perform(_:done:)``, but carries the operation through changes of the controller. It takes effect at most once.
    package func perform<Value>(
        within timeout: Duration, _ decide: @escaping (MetadataImage) -> MetadataDecision<Value>,
        done: @escaping (Result<Value, MetadataError>) -> Void
    ) {
        var operation = makeOperation(decide, done: done)
        operation.clientDeadline = environment.clock.now + timeout
        if acceptsProposals, delegation.isEmpty, yieldsUntil <= environment.clock.now { carryOut(operation) } else { enqueue(operation) }
    }

    private func makeOperation<Value>(
        _ decide: @escaping (MetadataImage) -> MetadataDecision<Value>, done: @escaping (Result<Value, MetadataError>) -> Void
    ) -> Delegation.Operation {
        var value: Value?
        return Delegation.Operation(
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
            }, deadline: environment.clock.now + Self.patience)
    }

    private func enqueue(_ operation: Delegation.Operation) {
        delegation.add(operation)
        replica.wakeCore()
    }

    private var acceptsProposals: Bool {
        switch replica.obstacle(toProposing: 0) {
        case .notLeader, .transferring: false
        case .uncommittedBytesLimit, nil: isLeading
        }
    }

    /// Called once per turn, after the log has been applied.
    /// - Returns: when to call it next.
    package func timePassed(at now: Instant) -> Instant? {
        guard !delegation.isEmpty || !unsettled.isEmpty else { return nil }
        // On a node that is cut off, a change must not wait: the operator may meanwhile repeat it elsewhere, and then undo it.
        let canElect = replica.hearsMajority
        unsettled.abandon { $0.hasExpired(at: now, canElect: canElect) }
        for (operation, fate) in unsettled.takeSettled() {
            switch fate {
            case .committed: operation.done(.success(()))
            case .dropped: delegation.add(operation)
            case .unknown: operation.done(.failure(.outcomeUnknown))
            }
        }
        if acceptsProposals {
            if yieldsUntil <= now { for operation in delegation.takeAll() { carryOut(operation) } }
        } else {
            let leader = replica.leader?.node
            if let leader { delegation.roundTrip = replica.roundTrip(to: [leader]) }
            if let message = delegation.proceed(image, leader: leader == replica.node ? nil : leader, canElect: canElect, at: now) {
                sendRequest(message.to, message.number, message.request)
            }
        }
        for (operation, result) in delegation.takeFinished() { operation.done(result) }
        let due: Instant? = delegation.due(at: now) ?? (unsettled.isEmpty ? nil : now + Delegation.patience)
        return Instant.earliest(due, yieldsUntil > now ? yieldsUntil : nil)
    }

    /// Another node needs two round trips without a change to learn the latest version, and to propose with it. A busy controller would
    /// never leave it that time. The operations that have waited go first afterwards.
    private func noteProposal(isStale: Bool) {
        let now = environment.clock.now
        if !isStale {
            yieldsUntil = .origin
        } else if yieldsUntil <= now, delegation.isEmpty {
            yieldsUntil = now + replica.roundTrip(to: replica.members.map(\.id.node)) * 3
        }
    }

    /// Runs an operation while this node is the controller.
    private func carryOut(_ operation: Delegation.Operation) {
        let term = replica.term
        let first = LogIndex(replica.last.rawValue + 1)
        var last = LogIndex.zero
        perform { image in
            MetadataDecision(operation.decide(image), ())
        } done: { [unowned self] result in
            switch result {
            case .success, .failure(.refused): operation.done(result)
            case .failure where last >= first:
                unsettled.add(.init(operation: operation, term: term, indexes: first...last))
                replica.wakeCore()
            case .failure where operation.hasExpired(at: environment.clock.now, canElect: true): operation.done(result)
            case .failure: enqueue(operation)
            }
        }
        last = replica.last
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
        perform { [unowned self] (image: MetadataImage) -> MetadataDecision<UInt64> in
            if version != nil { self.noteProposal(isStale: image.version != version) }
            return MetadataDecision(image.version == version ? commands : [], image.version)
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
