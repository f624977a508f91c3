import ClusterMetadata
import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import PeerCalls
import Replication

/// Holds the requests of a group about mirrored topics, until the group has left their source and its final offsets are here. Confined to
/// its core.
///
/// Requests about other topics never wait, and neither do those of a group that has moved, so they do not depend on the source.
final class GroupGate: GroupAdmission {
    private struct Held {
        var links: [String]
        var moves: Bool
        var resume: (Bool) -> Void
    }

    let reason = "The group has not moved from the mirror's source yet: see `martlet mirror status`."
    /// For matching a subscription's expression. A member that passes because of this limit is held when it fetches its offsets.
    private static let stepsMax = 100_000
    private static let verdictsMax = 10_000

    private let runtime: CoreRuntime
    private let cluster: ClusterState
    private let liveCluster: LiveCluster
    private let peerClient: any PeerClient
    private let holdMax: Duration
    private var held = NameTable<[Held]>()
    private var filters: [String: (patterns: [[String]], filter: LinkFilter, verdicts: NameTable<Bool>)] = [:]

    init(_ core: GatewayCore) {
        runtime = core.runtime
        cluster = core.cluster
        liveCluster = core.shared.liveCluster
        peerClient = core.shared.peerClient
        holdMax = core.shared.localNode.limits.links.holdMax
    }

    var isActive: Bool { cluster.hasLinks || !held.isEmpty }

    func pass(_ request: Request, of group: String, reading topics: [String], moves: Bool = true, resume: @escaping (Bool) -> Void) {
        let image = cluster.metadata
        let mirrored = topics.compactMap { image.topics[$0]?.id }.filter { image.mirrors[$0] != nil }
        let links = links(holding: group, in: mirrored)
        // A commit must not overtake one that still waits.
        guard !links.isEmpty || (held[group] != nil && !mirrored.isEmpty) else { return resume(true) }
        hold(Held(links: links, moves: moves) { resume($0 && request.connection.isAwaited) }, of: group)
    }

    func pass(_ request: Request, joining message: JoinGroupRequest, resume: @escaping (Bool) -> Void) {
        let group = message.groupId
        // A member with an id has passed before, or is older than the link.
        guard MirroredOffsets.hidesTopics(protocolType: message.protocolType), message.memberId.isEmpty else {
            let topics = message.protocols.prefix(1).flatMap {
                MirroredOffsets.subscribedTopics(in: $0.metadata, protocolType: message.protocolType)
            }
            return pass(request, of: group, reading: topics, resume: resume)
        }
        // A group whose protocol names no topics, such as Kafka Connect's, may use those of any link.
        let image = cluster.metadata
        let unsettled = image.mirrors.links.filter { !image.mirrors.hasMoved(group, from: $0.name) }
        pass(request, of: group, reading: unsettled.flatMap { LinkedTopic.all(of: $0.name, in: image).map(\.record.name) }, resume: resume)
    }

    func holds(_ group: String, in topic: KafkaUUID) -> Bool {
        guard cluster.hasLinks, case let links = links(holding: group, in: [topic]), !links.isEmpty else { return false }
        if held[group] == nil { hold(Held(links: links, moves: true) { _ in }, of: group) }
        return true
    }

    func topics(matching expression: String?) -> [String] {
        guard let expression, !expression.isEmpty else { return [] }
        let image = cluster.metadata
        let names = image.mirrors.links.flatMap { LinkedTopic.all(of: $0.name, in: image).map(\.record.name) }
        return LinkFilter(orNothing: [expression]).select(names, stepsMax: Self.stepsMax)
    }

    private func links(holding group: String, in topics: [KafkaUUID]) -> [String] {
        let mirrors = cluster.metadata.mirrors
        let names = Set(topics.compactMap { mirrors.link(holding: group, in: $0)?.name })
        return names.sorted().filter { mirrors.link($0).map { covers($0, group) } ?? false }
    }

    private func covers(_ link: MirrorLink, _ group: String) -> Bool {
        let patterns = [link.settings.groups, link.settings.excludedGroups]
        if filters[link.name]?.patterns != patterns || filters[link.name]?.verdicts.count == Self.verdictsMax {
            filters[link.name] = (patterns, LinkFilter(groupsOf: link), NameTable())
        }
        if let known = filters[link.name]?.verdicts[group] { return known }
        let verdict = !group.isEmpty && filters[link.name]?.filter.includes(group) == true
        // A client chooses the name, so only short ones are worth their memory.
        if group.utf8.count <= TopicName.lengthMax { filters[link.name]?.verdicts[group] = verdict }
        return verdict
    }

    private func hold(_ request: Held, of group: String) {
        held[group, default: []].append(request)
        if held[group]?.count == 1 { askCoordinator(of: group) }
    }

    /// Asks on behalf of the requests that wait now. Those that arrive meanwhile get the next call.
    private func askCoordinator(of group: String) {
        let requests = held[group] ?? []
        let links = Set(requests.flatMap(\.links)).sorted()
        let moves = requests.contains { $0.moves && !$0.links.isEmpty }
        let verdicts = Collector<Bool>(count: links.count) { [unowned self] verdicts in
            let refusing = zip(links, verdicts).filter { !$1 }.map(\.0)
            for request in requests { request.resume(!request.links.contains(where: refusing.contains)) }
            held[group]?.removeFirst(requests.count)
            if held[group]?.isEmpty == false { askCoordinator(of: group) } else { held[group] = nil }
        }
        let coordinator = cluster.metadata.shards.flatMap { liveCluster.leader(of: $0.group(for: group)) }?.node
        for (position, link) in links.enumerated() {
            guard let coordinator else {
                verdicts.set(position, false)
                continue
            }
            runtime.ask(for: holdMax) {
                peerClient.send(GroupArrivalCall(link: link, group: group, moves: moves), to: coordinator, done: $0)
            } done: { (response: Bool??) in
                verdicts.set(position, response == true)
            }
        }
    }
}
