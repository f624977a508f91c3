import KafkaMessages
import KafkaProtocol

/// A consumer's share session with one node. It builds the requests, of which one is in flight at a time. Confined to the consumer.
final class LeaderSession {
    struct InFlight {
        let task: Task<Void, Never>
        let sentAt = ContinuousClock.now
        let acknowledges: Bool
    }

    let number: Int
    let address: BrokerAddress
    var unsent: [TopicIDPartition: [AcknowledgedRun]] = [:]
    var inFlight: InFlight?
    /// No fetch begins before then.
    var pausedUntil = ContinuousClock.now
    private(set) var lastFetch: ContinuousClock.Instant
    private let member: ShareGroupMember
    /// That of the next request. 0 opens the session.
    private var epoch: Int32 = 0
    /// The partitions that the node has in the session.
    private var partitions: Set<TopicIDPartition> = []

    init(_ number: Int, at address: BrokerAddress, of member: ShareGroupMember) {
        self.number = number
        self.address = address
        self.member = member
        lastFetch = .now
    }

    var isOpen: Bool { epoch > 0 }
    var hasRenewals: Bool { unsent.values.contains { $0.contains { $0.type == .renew } } }
    /// Whether a response is so late that the node may have lost its partitions.
    var isOverdue: Bool { inFlight.map { .now - $0.sentAt > .seconds(2) } ?? false }

    /// A fetch of exactly these partitions. It takes the unsent acknowledgements, which must all be for them.
    func fetchRequest(for wanted: Set<TopicIDPartition>) -> ShareFetchRequest {
        var request = ShareFetchRequest.with {
            $0.groupId = member.group
            $0.memberId = member.id
            $0.shareSessionEpoch = nextEpoch()
        }
        request.topics = Self.byTopic(wanted.subtracting(partitions).union(unsent.keys)).map { topic, places in
            let entries = places.map { place in
                ShareFetchRequest.Partition.with { entry in
                    entry.partitionIndex = place.index
                    entry.acknowledgementBatches = takeRuns(of: place).map { run in
                        .with {
                            $0.firstOffset = run.first
                            $0.lastOffset = run.last
                            $0.acknowledgeTypes = [run.type?.rawValue ?? 0]
                        }
                    }
                }
            }
            return .with {
                $0.topicId = topic
                $0.partitions = entries
            }
        }
        request.forgottenTopicsData = Self.byTopic(partitions.subtracting(wanted)).map { topic, places in
            .with {
                $0.topicId = topic
                $0.partitions = places.map(\.index)
            }
        }
        partitions = wanted
        lastFetch = .now
        return request
    }

    /// Takes the unsent acknowledgements. Closing the session releases all other records.
    func acknowledgeRequest(closing: Bool) -> ShareAcknowledgeRequest {
        var request = ShareAcknowledgeRequest.with {
            $0.groupId = member.group
            $0.memberId = member.id
            $0.isRenewAck = hasRenewals
        }
        request.shareSessionEpoch = closing ? -1 : nextEpoch()
        request.topics = Self.byTopic(Set(unsent.keys)).map { topic, places in
            let entries = places.map { place in
                ShareAcknowledgeRequest.Partition.with { entry in
                    entry.partitionIndex = place.index
                    entry.acknowledgementBatches = takeRuns(of: place).map { run in
                        .with {
                            $0.firstOffset = run.first
                            $0.lastOffset = run.last
                            $0.acknowledgeTypes = [run.type?.rawValue ?? 0]
                        }
                    }
                }
            }
            return .with {
                $0.topicId = topic
                $0.partitions = entries
            }
        }
        return request
    }

    private func nextEpoch() -> Int32 {
        defer { epoch = epoch == .max ? 1 : epoch + 1 }
        return epoch
    }

    private func takeRuns(of place: TopicIDPartition) -> [AcknowledgedRun] {
        AcknowledgedRun.merged(unsent.removeValue(forKey: place) ?? [])
    }

    private static func byTopic(_ places: Set<TopicIDPartition>) -> [(key: KafkaUUID, value: [TopicIDPartition])] {
        Dictionary(grouping: places.sorted(), by: \.topic).sorted { $0.key < $1.key }
    }
}
