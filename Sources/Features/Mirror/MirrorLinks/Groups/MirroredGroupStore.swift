import ClusterMetadata
import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaProtocol
import Raft
import Replication

/// The groups that this node coordinated at one moment. It stores offsets only while those leaderships last, so a copy that was delayed
/// cannot overwrite what a later coordinator has done. Confined to its core.
struct MirroredGroupStore {
    private struct Shard: Sendable {
        var id: RaftGroupID
        var term: Term
        var groups: [LocalGroup]
    }

    private(set) var groups = NameTable<LocalGroup>()
    private var terms: [RaftGroupID: Term] = [:]
    private let placement: ShardPlacement?
    private unowned let client: CoordinatorClient

    /// - Parameter group: nil for all groups.
    static func read(_ group: String?, on core: GatewayCore, done: @escaping (MirroredGroupStore) -> Void) {
        let placement = core.metadata.shards
        let empty = MirroredGroupStore(placement: placement, client: core.coordinatorClient)
        let ids = placement.map { all in group.map { [all.group(for: $0)] } ?? all.groups } ?? []
        let shards = Collector<[Shard]>(count: ids.count) { shards in
            var store = empty
            for shard in shards.joined() {
                store.terms[shard.id] = shard.term
                for group in shard.groups { store.groups[group.name] = group }
            }
            done(store)
        }
        for (position, id) in ids.enumerated() {
            empty.on(id) { (shard, done: @escaping ([Shard]) -> Void) in
                guard let shard else { return done([]) }
                done([Shard(id: id, term: shard.replica.term, groups: MirroredOffsets(shard.logic).describe(group))])
            } done: {
                shards.set(position, $0)
            }
        }
    }

    /// In ascending order.
    var shards: [RaftGroupID] { terms.keys.sorted() }

    func coordinates(_ group: String) -> Bool { placement.map { terms[$0.group(for: group)] != nil } ?? false }

    /// Without offsets, it confirms that this node still leads, and that what it has read is committed.
    func store(
        _ offsets: [GroupPartition: CopiedOffset], of group: String, isShareGroup: Bool, replacesOwn: Bool = false,
        done: @escaping (ErrorCode) -> Void
    ) {
        guard let id = placement?.group(for: group), let term = terms[id] else { return done(.notCoordinator) }
        on(id) { (shard, done: @escaping (ErrorCode) -> Void) in
            guard let shard, shard.replica.term == term else { return done(.notCoordinator) }
            let reply: Reply<ErrorCode> = { result in
                switch result {
                case .success(let code): done(code)
                case .failure(let error): done(ErrorCode(error, to: .offsetCommit))
                }
            }
            let bytes = offsets.values.reduce(0) { $0 + 32 + $1.metadata.utf8.count }
            shard.perform(bytes: bytes, onFullDisk: offsets.isEmpty, reply: reply) { groups, decision in
                MirroredOffsets(groups).store(
                    offsets, of: group, isShareGroup: isShareGroup, replacesOwn: replacesOwn, reply: reply, &decision)
            }
        } done: {
            done($0)
        }
    }

    /// - Parameter body: gets nil unless this node leads the shard.
    private func on<Value: Sendable>(
        _ id: RaftGroupID, _ body: @escaping @Sendable (GroupShard?, @escaping (Value) -> Void) -> Void, done: @escaping (Value) -> Void
    ) {
        client.on(
            LocalNode.owner(of: id, cores: client.runtime.environment.cores.coreCount),
            { owner, done in body(owner.groupShards[id].flatMap { $0.isLeading ? $0 : nil }, done) }, done: done)
    }
}
