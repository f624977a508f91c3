package import KafkaClient

/// The offsets that a reset moves: a consumer group's committed offsets, or a share group's start offsets.
package struct GroupPositions {
    package static let shareWarning = "this forgets which records are acknowledged or have failed, and `undo-reset` cannot undo it"

    package static let startOffsetsNote = "only a share group's start offsets are copied: finished records after them are delivered again"

    package let isShare: Bool
    package let group: String
    private let client: KafkaClient

    /// - Parameter asShare: whether a group that does not exist is to be a share group.
    package init(of description: GroupDescription, asShare: Bool = false, _ client: KafkaClient) throws(KafkaClientError) {
        if asShare, description.exists { try GroupMessages.requireShare(description) }
        isShare = description.isShare || asShare
        group = description.id
        self.client = client
    }

    package init(of listing: GroupListing, _ client: KafkaClient) {
        isShare = listing.type == "share"
        group = listing.id
        self.client = client
    }

    package func current() async throws(KafkaClientError) -> [TopicPartition: GroupOffset] {
        guard isShare else { return try await client.committedOffsets(of: group) }
        let partitions = try await ShareGroupAdmin(client, group: group).partitions()
        if let outage = partitions.outage { throw .invalid(outage) }
        return Dictionary(partitions.compactMap { row in row.startOffset.map { (row.place, GroupOffset(offset: $0)) } }) { first, _ in first
        }
    }

    package func move(to offsets: [TopicPartition: GroupOffset]) async throws(KafkaClientError) {
        guard isShare else { return try await client.commitOffsets(offsets, of: group) }
        try await ShareGroupAdmin(client, group: group).reset(to: offsets.mapValues(\.offset))
    }
}
