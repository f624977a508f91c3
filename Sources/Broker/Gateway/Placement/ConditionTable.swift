package import ClusterMetadata
package import Environment
package import Placement
import Synchronization

/// The nodes' disks and addresses. Any thread.
package final class ConditionTable: Sendable {
    private let conditions = Mutex(NodeConditions())

    package var current: NodeConditions { conditions.withLock { $0 } }

    package func note(_ disk: DiskSpace, isCordoned: Bool, of node: NodeID) {
        conditions.withLock {
            $0.disks[node] = disk.volumeBytes > 0 && disk.storedBytes >= 0 && disk.roomBytes >= 0 ? disk : nil
            if isCordoned { $0.cordoned.insert(node) } else { $0.cordoned.remove(node) }
        }
    }

    package func note(_ address: AddressState, listeners: [String: Bool] = [:], of node: NodeID) {
        conditions.withLock {
            $0.addresses[node] = address
            $0.listeners[node] = listeners
        }
    }

    package func note(isCheckingAddress: Bool) { conditions.withLock { $0.isCheckingAddress = isCheckingAddress } }
}
