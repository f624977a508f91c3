package import ClusterMetadata

/// Passes operations on the cluster's metadata to the core that owns the metadata group. Confined to its core.
package final class ControllerClient: CorePart {
    package let runtime: CoreRuntime
    /// The metadata group's machine. Only the core that owns the group has it.
    package weak var machine: MetadataMachine?
    private let owner: Int

    /// - Parameter owner: the core that owns the metadata group.
    init(runtime: CoreRuntime, owner: Int) {
        self.runtime = runtime
        self.owner = owner
    }

    package static func part(of core: GatewayCore) -> ControllerClient { core.controllerClient }

    /// Lets the controller decide on an operation. `done` gets the result on this core, once the decision is committed.
    /// - Parameter timeout: how long to wait for elections, if that is longer than the usual 5 s.
    package func perform<Value: Sendable>(
        within timeout: Duration = .zero, _ decide: @escaping @Sendable (MetadataImage) -> MetadataDecision<Value>,
        done: @escaping (Result<Value, MetadataError>) -> Void
    ) {
        on(
            owner,
            { owner, done in
                guard let machine = owner.machine else { return done(.failure(.notController(leader: nil))) }
                machine.perform(within: timeout, decide, done: done)
            }, done: done)
    }
}

extension Duration {
    /// How long an administrator's change waits for a controller if its request has no timeout. Clients wait 30 s or more by default.
    package static let adminTimeout: Duration = .seconds(15)

    /// The same for a request with a timeout. It is limited, because the change stays queued after its client has gone.
    package static func adminTimeout(requested milliseconds: Int32) -> Duration {
        milliseconds > 0 ? min(.milliseconds(milliseconds), .seconds(300)) : adminTimeout
    }
}
