import ClusterMetadata
import Environment
import Foundation
import Gateway
import NIOCore
import Node
import Replication
import TextCoding

// Pages for troubleshooting.

extension AdminRouter {
    func showGroup(at path: String, _ reply: @escaping @Sendable (AdminResponse) -> Void) {
        // A group name may contain any character, so it is percent-encoded in the path.
        guard let name = path.split(separator: "/").last.flatMap({ PercentEncoding.decode($0) }) else {
            return reply(.text(.badRequest, "the group name has an invalid percent escape, or is not valid UTF-8"))
        }
        whileRunning(reply) { node in
            node.inspect(group: name) { found in
                switch found {
                case .here(let group): reply(.json(group))
                case .elsewhere(let leader?): reply(.text(.notFound, "node \(leader) coordinates the group: use its admin HTTP port"))
                case .elsewhere(nil): reply(.text(.notFound, "the group's coordinator is not known at the moment: try again"))
                case .unknown: reply(.text(.notFound, "there is no such group"))
                }
            }
        }
    }

    private struct ConnectionsPage: Encodable {
        /// The total, including connections that are not listed.
        var count: Int
        var connections: [ConnectionReport]
    }

    func showConnections(_ reply: @escaping @Sendable (AdminResponse) -> Void) {
        whileRunning(reply) { node in
            node.connections(atMost: limits.connectionsShownMax) { connections, count in
                reply(.json(ConnectionsPage(count: count, connections: connections)))
            }
        }
    }

    private struct RaftPage: Encodable {
        /// The total, including Raft groups that are not listed.
        var count: Int
        var groups: [RaftInspection]
    }

    func showRaft(all: Bool, _ reply: @escaping @Sendable (AdminResponse) -> Void) {
        whileRunning(reply) { node in
            node.raftGroups(all: all, atMost: limits.raftGroupsShownMax) { groups, count in
                var groups = groups
                let names = groups.isEmpty ? [:] : node.gateway.metadata.current.groupNames
                for index in groups.indices { groups[index].name = names[RaftGroupID(groups[index].group)] }
                reply(.json(RaftPage(count: count, groups: groups)))
            }
        }
    }

    // MARK: - Log

    func changeLogLevel(_ request: AdminRequest) -> AdminResponse {
        // The port is often open to remote scrapers, so accept changes only from this machine.
        guard request.isLocal else { return .text(.forbidden, "the log level can be changed only from this machine") }
        guard request.body.readableBytes <= limits.bodyBytesMax else {
            return .text(.payloadTooLarge, "the body is too long for a log level: the limit is \(limits.bodyBytesMax) bytes")
        }
        let name = String(buffer: request.body).filter { !$0.isWhitespace }
        guard let level = LogLevel(name: name) else {
            return .text(.badRequest, "'\(name)' is not a log level: use debug, info, warning or error")
        }
        logLevel.level = level
        return .text(.ok, level.name)
    }
}

extension MetadataImage {
    /// A readable name for each Raft group.
    fileprivate var groupNames: [RaftGroupID: String] {
        var names = [RaftGroupID.metadata: "metadata"]
        for (shard, group) in (shards?.groups ?? []).enumerated() { names[group] = "coordinator \(shard)" }
        for (shard, group) in (transactionShards?.groups ?? []).enumerated() { names[group] = "coordinator of transactions \(shard)" }
        for topic in topics.values {
            for (index, partition) in topic.partitions.enumerated() { names[partition.group] = "\(topic.name)-\(index)" }
        }
        return names
    }
}
