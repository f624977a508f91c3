import Environment
package import GroupCoordinator
import KafkaProtocol

/// A connection's consumer group state: its client, the members that have used it, and its held heartbeat. Created with the first group
/// request. Confined to its core.
package final class GroupSession {
    struct Member: Equatable, Sendable {
        var group: String
        var id: String

        static func == (one: Member, other: Member) -> Bool {
            one.id.hasSameBytes(as: other.id) && one.group.hasSameBytes(as: other.group)
        }
    }

    /// A heartbeat whose response the coordinator is delaying. Any other request on the connection releases it first.
    struct Held {
        var slot: ResponseSlot
        var member: Member
    }

    /// The limit for the group id plus the member id of a tracked member. A member with longer names keeps its whole session timeout when
    /// the connection closes.
    static let memberBytesMax = 2048

    package internal(set) var client: GroupClient
    /// Set if NOT_COORDINATOR would harm the client of a direct connection.
    var relay: CoordinatorRelay?
    /// The members that have used this connection, the latest last. The length is bounded.
    private(set) var members: [Member] = []
    /// When one of the members last sent a request.
    private(set) var lastMemberRequest = Instant.origin
    var held: Held?
    /// Whether the node that forwarded the connection's requests has become unresponsive.
    var hasSilentEntryNode = false

    init(_ connection: Connection, clientID: String?) {
        client = GroupClient(connection: connection.id, clientID: clientID ?? "", host: "/" + Self.address(connection.remote))
        client.traits = connection.traits
        // A channel's first request is not the first of the client's connection.
        client.reusesConnections = connection.counters.requests > 1 || connection.clientSoftware != nil
        client.connectedAt = connection.openedAt
        client.isForwarded = connection.isForwarded
    }

    /// A connection's principal does not change once it has sent a group request.
    func identify(as principal: Principal, chargedTo user: String) {
        client.principal = "\(principal)"
        client.user = user
    }

    func note(clientID: String?, _ traits: ClientTraits) {
        if !client.clientID.hasSameBytes(as: clientID ?? "") { client.clientID = clientID ?? "" }
        client.traits = traits
    }

    /// Records that a member has used the connection. The id is empty for a member that has not been assigned one yet.
    func spoke(for member: String, of group: String, max: Int, at now: Instant) {
        lastMemberRequest = now
        let member = Member(group: group, id: member)
        if members.last == member { return }
        members.removeAll { $0 == member || ($0.id.isEmpty && $0.group.hasSameBytes(as: group)) }
        if members.count >= max, !members.isEmpty { members.removeFirst() }
        members.append(member)
    }

    /// Stops tracking members that have left, so that closing the connection does not affect them.
    func left(_ ids: [String], of group: String) {
        members.removeAll { member in member.group.hasSameBytes(as: group) && ids.contains { $0.hasSameBytes(as: member.id) } }
    }

    /// An address as Java prints it: without the port, without brackets.
    static func address(_ remote: String) -> String {
        guard let colon = remote.lastIndex(of: ":") else { return remote }
        let host = remote[..<colon]
        return host.hasPrefix("[") && host.hasSuffix("]") ? String(host.dropFirst().dropLast()) : String(host)
    }
}

extension Request {
    /// The user that is charged for the coordinator state that this request creates. Anonymous clients are distinguished by address.
    var memoryOwner: String { context.principal == .anonymous ? "\(context.principal) at \(connection.address)" : "\(context.principal)" }

    /// The connection's session, created on first use.
    package var groupSession: GroupSession {
        if let session = connection.groupSession {
            session.note(clientID: clientID, connection.traits)
            return session
        }
        let session = GroupSession(connection, clientID: clientID)
        session.identify(as: context.principal, chargedTo: memoryOwner)
        connection.groupSession = session
        return session
    }
}
