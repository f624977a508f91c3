import ClusterMetadata
import Environment
package import KafkaProtocol

/// The producer ids that this core may assign. The controller allocates them in blocks (KIP-98), so most requests need no log entry. The
/// rest of a block is never used after a restart.
///
/// No block starts below the Unix time in milliseconds. A restore or a recovery takes the metadata back in time, but producers keep
/// running. If a new producer got the id of one of them, partitions would acknowledge its batches as retries, and drop them.
///
/// For the same reason each cluster adds a base of its own, derived from its id: a mirror brings the producers of two clusters together.
package final class ProducerIDBlock {
    private static let size: Int64 = 1000
    /// All ids stay below this, so JSON readers keep them exact.
    package static let limit: Int64 = 1 << 53

    /// Above the ids of Kafka, which counts from 0, and above those of releases that used the time alone.
    private static let baseMin: Int64 = 1 << 44

    private static func base(in image: MetadataImage) -> Int64 { baseMin + Int64(image.clusterID.low % (1 << 52)) }

    private let cluster: ClusterState
    private let controllerClient: ControllerClient
    private let clock: any Clock
    private let node: NodeID
    private var ids: Range<Int64> = 0..<0
    private var waiting: [(Result<Int64, ErrorCode>) -> Void] = []
    private var isRequesting = false

    init(cluster: ClusterState, controllerClient: ControllerClient, clock: any Clock, node: NodeID) {
        self.cluster = cluster
        self.controllerClient = controllerClient
        self.clock = clock
        self.node = node
    }

    package func next(_ done: @escaping (Result<Int64, ErrorCode>) -> Void) {
        discardBlockWithoutBase()
        if let id = ids.popFirst() { return done(.success(id)) }
        waiting.append(done)
        requestBlock()
    }

    /// An unused producer id; nil: the block is used up, and the next one has been requested.
    package func take() -> Int64? {
        discardBlockWithoutBase()
        if ids.isEmpty { requestBlock() }
        return ids.popFirst()
    }

    /// The other cluster of a link may have the same block.
    private func discardBlockWithoutBase() {
        if ids.lowerBound < Self.baseMin, cluster.hasLinks { ids = 0..<0 }
    }

    private func requestBlock() {
        guard !isRequesting else { return }
        isRequesting = true
        let node = node
        let lowest = clock.wallTime.milliseconds
        controllerClient.perform { image in
            let first = max(1, Self.base(in: image) + lowest, image.nextProducerID)
            let allocation = MetadataCommand.allocateProducerIDs(node: node, next: first + Self.size)
            return MetadataDecision([allocation], first)
        } done: { [weak self] result in
            guard let self else { return }
            self.isRequesting = false
            switch result {
            case .success(let first): self.ids = first..<first + Self.size
            case .failure(let error):
                let waiting = self.waiting
                self.waiting = []
                for done in waiting { done(.failure(ErrorCode(error, to: .initProducerId))) }
                return
            }
            let waiting = self.waiting
            self.waiting = []
            for done in waiting { self.next(done) }
        }
    }
}
