import ClusterMetadata
import Environment
package import KafkaProtocol
import PeerCalls
import Replication

/// Holds the requests of a group about mirrored topics, until the group has left their source and its final offsets are here. Confined to
/// its core.
///
/// Requests about other topics never wait, and neither do those of a group that has moved, so they do not depend on the source.
package final class GroupGate {
    private struct Held {
        var links: [String]
        var moves: Bool
        var resume: (Bool) -> Void
    }

    package static let reason = "The group has not moved from the mirror's source yet: see `martlet mirror status`."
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

    init(runtime: CoreRuntime, cluster: ClusterState, liveCluster: LiveCluster, peerClient: any PeerClient, limits: LinkLimits) {
        self.runtime = runtime
        self.cluster = cluster
        self.liveCluster = liveCluster
        self.peerClient = peerClient
        holdMax = limits.holdMax
    }

    /// False in a cluster without links, whose handlers skip the gate.
    package var isActive: Bool { cluster.hasLinks || !held.isEmpty }

    /// Calls `resume` with whether the request may be served: at once if nothing holds it, and otherwise in order of arrival.
    /// - Parameter moves: whether the request makes this cluster the group's. Fetching offsets does not: monitoring tools do it too.
    package func pass(_ request: Request, of group: String, reading topics: [String], moves: Bool = true, resume: @escaping (Bool) -> Void)
    {
        let image = cluster.metadata
        let mirrored = topics.compactMap { image.topics[$0]?.id }.filter { image.mirrors[$0] != nil }
        let links = links(holding: group, in: mirrored)
        // A commit must not overtake one that still waits.
        guard !links.isEmpty || (held[group] != nil && !mirrored.isEmpty) else { return resume(true) }
        hold(Held(links: links, moves: moves) { resume($0 && request.connection.isAwaited) }, of: group)
    }

    /// The same for a group whose protocol names no topics, such as Kafka Connect's. It may use those of any link.
    package func pass(_ request: Request, of group: String, resume: @escaping (Bool) -> Void) {
        let image = cluster.metadata
        let unsettled = image.mirrors.links.filter { !image.mirrors.hasMoved(group, from: $0.name) }
        pass(request, of: group, reading: unsettled.flatMap { LinkedTopic.all(of: $0.name, in: image).map(\.record.name) }, resume: resume)
    }

    /// Whether a share group must not get records of the topic yet. If so, this begins the group's move.
    package func holds(_ group: String, in topic: KafkaUUID) -> Bool {
        guard cluster.hasLinks, case let links = links(holding: group, in: [topic]), !links.isEmpty else { return false }
        if held[group] == nil { hold(Held(links: links, moves: true) { _ in }, of: group) }
        return true
    }

    /// The mirrored topics that a subscription's regular expression matches.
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
