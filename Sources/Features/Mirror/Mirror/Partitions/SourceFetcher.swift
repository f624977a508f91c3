import Environment
import Gateway
import KafkaMessages
import KafkaProtocol

/// Fetches for many partitions from one broker of the source, in a fetch session (KIP-227). Idle partitions cost it nothing.
///
/// A broker has one fetcher for each role.
final class SourceFetcher {
    enum Role {
        /// Polls for partitions that have caught up.
        case live
        /// Serves backlogs, which may be slow.
        case backlog
        /// Serves the backlogs that cannot wait for the link's rate. See ``TombstoneRisk``.
        case overdue
    }

    private struct Member {
        let copier: PartitionCopier
        let source: SourceLeader
        /// A response from before the member's first request is about another offset.
        var isRequested = false
    }

    let role: Role
    /// How many of the last responses had no records at all, so that no partition was left out for their size.
    private(set) var emptyResponses = 0
    /// The wall time at which the last successful request was sent. A member that it did not return had no new records by then.
    private(set) var confirmedAt: Int64 = 0
    private let channel: SourceChannel
    private weak var link: SourceLink?
    private unowned let host: MirrorHost
    private var members: [SourcePartition: Member] = [:]
    private var invited: [SourcePartition: PartitionCopier] = [:]
    private var changed: Set<SourcePartition> = []
    /// Former members that the source's session still has, with their topic ids.
    private var forgotten: [SourcePartition: KafkaUUID] = [:]
    private var topicNames: [KafkaUUID: String] = [:]
    private var session: (id: Int32, epoch: Int32) = (0, 0)
    /// Without a session, each request starts after this partition, so that none starves.
    private var lastServed: SourcePartition?
    private var disconnects = 0
    private var isFetching = false

    init(_ channel: SourceChannel, role: Role, link: SourceLink, host: MirrorHost) {
        self.channel = channel
        self.role = role
        self.link = link
        self.host = host
    }

    var isActive: Bool { !members.isEmpty }
    var isLive: Bool { role == .live }
    private var rate: Int64? { role == .overdue ? nil : link?.rate }

    func add(_ copier: PartitionCopier, source: SourceLeader) {
        if members.isEmpty, !isFetching {
            disconnects = channel.disconnects
            session.epoch = 0
            topicNames = [:]
        }
        // A session uses either ids or names.
        if topicNames.updateValue(copier.key.topic, forKey: source.topicID) == nil, source.topicID == .zero { session.epoch = 0 }
        members[copier.key] = Member(copier: copier, source: source)
        changed.insert(copier.key)
    }

    /// Takes over a partition with the next request. Until then its current fetcher serves it, so it never waits for a long poll.
    func invite(_ copier: PartitionCopier) { invited[copier.key] = copier }

    func remove(_ key: SourcePartition) {
        changed.remove(key)
        if let member = members.removeValue(forKey: key), member.isRequested { forgotten[key] = member.source.topicID }
    }

    func flush() {
        guard !isFetching, !members.isEmpty || !invited.isEmpty, let link else { return }
        // The broker may have restarted with a shorter log.
        if channel.disconnects != disconnects { failAll("the connection to \(channel.address) has ended") }
        for (_, copier) in invited.sorted(by: { $0.key < $1.key }) { copier.acceptInvitation(of: self) }
        invited = [:]
        guard !members.isEmpty, host.hasMemory else { return }
        var bytesMax = host.nextFetchBytesMax()
        if let rate {
            // Live partitions may run further into debt, so a backlog gets only what they leave.
            let wait = host.rates.debt(of: link.name, at: host.runtime.now) - .seconds(isLive ? 2 : 0)
            guard wait <= .zero || changed.contains(where: { members[$0]?.copier.needsSourceEnd == true }) else {
                return host.requestPass(at: host.runtime.now + wait)
            }
            bytesMax = wait > .zero ? 1 : min(bytesMax, Int(max(1, rate / 10)))
        }
        send(nextRequest(bytesMax: Int32(clamping: bytesMax)))
    }

    // MARK: - The request

    private func nextRequest(bytesMax: Int32) -> FetchRequest {
        var keys: [SourcePartition]
        if session.epoch == 0 {
            keys = members.keys.sorted()
            if let lastServed, let first = keys.firstIndex(where: { $0 > lastServed }) { keys = Array(keys[first...] + keys[..<first]) }
            forgotten = [:]
            changed = []
        } else {
            // A returning member is forgotten first. Only then does the source report its offsets, even if they have not changed.
            keys = changed.filter { forgotten[$0] == nil }.sorted()
            changed = changed.filter { forgotten[$0] != nil }
        }
        let listed = keys.compactMap { members[$0] }
        let hasNewMembers = !changed.isEmpty || listed.contains { !$0.isRequested }
        for key in keys { members[key]?.isRequested = true }

        var request = FetchRequest()
        request.sessionId = session.id
        request.sessionEpoch = session.epoch
        request.minBytes = 1
        request.maxBytes = bytesMax
        // Kafka reads from tiered storage only for as long as the request waits.
        request.maxWaitMs = hasNewMembers ? 0 : Int32(clamping: host.pacing.fetchWait.milliseconds / (isLive ? 1 : 2))
        let partitionBytesMax = Int32(clamping: host.pacing.fetchBytesMax / min(4, members.count))
        request.topics = SourcePartition.byTopic(listed, key: \.copier.key).map { topic, members in
            .with {
                $0.topic = topic
                $0.topicId = members[0].source.topicID
                $0.partitions = members.map { member in
                    .with {
                        $0.partition = member.copier.key.index
                        $0.currentLeaderEpoch = member.source.epoch
                        $0.fetchOffset = member.copier.fetchOffset
                        $0.partitionMaxBytes = partitionBytesMax
                    }
                }
            }
        }
        request.forgottenTopicsData = SourcePartition.byTopic(forgotten.sorted { $0.key < $1.key }, key: \.key).map { topic, gone in
            .with {
                $0.topic = topic
                $0.topicId = gone[0].value
                $0.partitions = gone.map(\.key.index)
            }
        }
        forgotten = [:]
        return request
    }

    private func send(_ request: FetchRequest) {
        isFetching = true
        let sentAt = host.runtime.environment.clock.wallTime.milliseconds
        let timeout = host.pacing.fetchWait + host.pacing.transferTimeout * (isLive ? 1 : 3)
        // With topic ids (v13), the source rejects a fetch from a topic that was created again.
        channel.send(request, versions: 11...(topicNames[.zero] == nil ? 13 : 12), timeout: timeout) { [weak self] result in
            guard let self else { return }
            switch result {
            case .success(let response): receive(response, epoch: request.sessionEpoch, sentAt: sentAt)
            case .failure(let failure): failAll(failure.description)
            }
            isFetching = false
            host.requestPass()
        }
    }

    // MARK: - The response

    private func receive(_ response: FetchResponse, epoch: Int32, sentAt: Int64) {
        guard response.errorCode.isNone else {
            // The source has evicted the session, for example. Only the failure of a full request is the partitions' trouble.
            if epoch == 0 { failAll(SourceFailure(response.errorCode, to: .fetch).description) } else { session.epoch = 0 }
            return
        }
        let continues = response.sessionId != 0 && session.epoch == epoch
        session = (response.sessionId, continues ? epoch % .max + 1 : 0)
        let bytes = response.responses.reduce(0) { sum, topic in topic.partitions.reduce(sum) { $0 + ($1.records?.count ?? 0) } }
        emptyResponses = bytes == 0 && response.throttleTimeMs == 0 ? emptyResponses + 1 : 0
        for topic in response.responses {
            let name = topic.topicId == .zero ? topic.topic : topicNames[topic.topicId] ?? ""
            for data in topic.partitions {
                let key = SourcePartition(topic: name, index: data.partitionIndex)
                guard let member = members[key], member.isRequested else { continue }
                let offset = member.copier.fetchOffset
                member.copier.receive(data, sentAt: sentAt)
                guard member.copier.fetchOffset != offset else { continue }
                lastServed = key
                if members[key] != nil { changed.insert(key) }
            }
        }
        // A throttled response is empty, whatever the partitions have.
        if response.throttleTimeMs == 0 { confirmedAt = sentAt }
        if bytes > 0, let link, let rate { host.rates.charge(bytes, to: link.name, rate: rate, at: host.runtime.now) }
    }

    private func failAll(_ reason: String) {
        for (_, member) in members.sorted(by: { $0.key < $1.key }) { member.copier.fail(reason) }
        session.epoch = 0
        disconnects = channel.disconnects
    }
}
