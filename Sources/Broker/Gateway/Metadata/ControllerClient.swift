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
    package func perform<Value: Sendable>(
        _ decide: @escaping @Sendable (MetadataImage) -> MetadataDecision<Value>, done: @escaping (Result<Value, MetadataError>) -> Void
    ) {
        on(
            owner,
            { owner, done in
                guard let machine = owner.machine else { return done(.failure(.notController(leader: nil))) }
                machine.perform(decide, done: done)
            }, done: done)
    }
}
