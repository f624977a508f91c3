/// A server-side assignor of KIP-848. The raw value is its name in `group.remote.assignor`.
package enum Assignor: String, CaseIterable, Sendable {
    /// Balances the number of partitions as far as the subscriptions allow, and moves few of them.
    case uniform
    /// Gives each subscriber of a topic a run of its partitions. Topics with the same size and subscribers are divided alike.
    case range
    /// Deals all partitions out to the members in turn.
    case roundRobin = "roundrobin"

    /// Gives each partition of a subscribed topic to exactly one subscriber. The order of `input.members` does not affect who gets what.
    /// - Returns: A sorted list for each of `input.members`.
    package func assign(_ input: AssignmentInput) -> [[AssignablePartition]] {
        let group = IndexedGroup(input)
        let owners =
            switch self {
            case .uniform: UniformAssignor.owners(in: group)
            case .range: RangeAssignor.owners(in: group)
            case .roundRobin: RoundRobinAssignor.owners(in: group)
            }
        return group.assignments(from: owners)
    }
}

/// A partition of one of the topics of an `AssignmentInput`.
package struct AssignablePartition: Hashable, Comparable, Sendable {
    /// An index into `AssignmentInput.topics`.
    package var topic: Int32
    package var partition: Int32

    package init(topic: Int32, partition: Int32) {
        self.topic = topic
        self.partition = partition
    }

    package static func < (left: Self, right: Self) -> Bool { (left.topic, left.partition) < (right.topic, right.partition) }
}

/// Everything that an assignment depends on.
package struct AssignmentInput: Sendable {
    package struct Topic: Sendable {
        package var partitionCount: Int32
        /// For each partition, bit `i` is set if it has a replica in `racks[i]`. Empty if the racks are unknown.
        package var replicaRacks: [UInt64]

        package init(partitionCount: Int32, replicaRacks: [UInt64] = []) {
            self.partitionCount = partitionCount
            self.replicaRacks = replicaRacks
        }
    }

    package struct Member: Sendable {
        package var id: String
        package var instanceID: String?
        package var rack: String?
        /// An index into `subscriptions`.
        package var subscription: Int
        /// The member's last target assignment. Partitions that it can no longer have are ignored.
        package var previous: [AssignablePartition]

        package init(
            id: String, instanceID: String? = nil, rack: String? = nil, subscription: Int, previous: [AssignablePartition] = []
        ) {
            self.id = id
            self.instanceID = instanceID
            self.rack = rack
            self.subscription = subscription
            self.previous = previous
        }
    }

    package var topics: [Topic]
    /// Lists of indexes into `topics`, in any order. Members may share a list, which saves memory and time.
    package var subscriptions: [[Int32]]
    package var members: [Member]
    /// The racks that `Topic.replicaRacks` refers to. Only the first 64 count.
    package var racks: [String]

    package init(topics: [Topic], subscriptions: [[Int32]], members: [Member], racks: [String] = []) {
        self.topics = topics
        self.subscriptions = subscriptions
        self.members = members
        self.racks = racks
    }

    /// The number of members, partitions and subscription entries. An assignment's time grows about in proportion to it.
    package var size: Int {
        members.count + topics.reduce(0) { $0 + Int($1.partitionCount) } + subscriptions.reduce(0) { $0 + $1.count }
    }
}
