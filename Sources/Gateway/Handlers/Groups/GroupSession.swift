import Environment
import GroupCoordinator
import KafkaProtocol

/// What a connection has to do with consumer groups: who asks over it, which members it has spoken for, and the heartbeat held open on it.
/// Made with its first group request. Confined to its core.
final class GroupSession {
    struct Member: Equatable, Sendable {
        var group: String
        var id: String

        static func == (one: Member, other: Member) -> Bool {
            one.id.hasSameBytes(as: other.id) && one.group.hasSameBytes(as: other.group)
        }
    }

    /// The heartbeat that its coordinator holds open; any other request on the connection has it answered first.
    struct Held {
        var slot: AnswerSlot
        var member: Member
    }

    /// Bytes of the group id and the member id of a member that is remembered. One with longer names keeps its whole session timeout when
    /// the connection closes.
    static let memberBytesMax = 2048

    private(set) var client: GroupClient
    private var software: ClientSoftware?
    /// Those spoken for, the latest last; bounded.
    private(set) var members: [Member] = []
    var held: Held?

    init(_ connection: Connection, clientID: String?) {
        software = connection.clientSoftware
        client = GroupClient(
            connection: connection.id, clientID: clientID ?? "", host: "/" + Self.address(connection.remote),
            isProven: ProvenClients.contain(software, clientID: clientID))
    }

    /// A connection's principal does not change once it has sent a group request.
    func charge(to user: String) { client.user = user }

    func note(clientID: String?, _ software: ClientSoftware?) {
        guard !client.clientID.hasSameBytes(as: clientID ?? "") || self.software != software else { return }
        client.clientID = clientID ?? ""
        self.software = software
        client.isProven = ProvenClients.contain(software, clientID: clientID)
    }

    /// Remembers that the connection spoke for a member. An empty id: for one that has none yet.
    func spoke(for member: String, of group: String, max: Int) {
        let member = Member(group: group, id: member)
        if members.last == member { return }
        members.removeAll { $0 == member || ($0.id.isEmpty && $0.group.hasSameBytes(as: group)) }
        if members.count >= max, !members.isEmpty { members.removeFirst() }
        members.append(member)
    }

    /// Forgets members that left: whoever closes the connection now is none of them.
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
    /// Who is charged for what a coordinator keeps for this request. Unauthenticated clients are told apart by their address.
    var memoryOwner: String { context.principal == .anonymous ? "\(context.principal) at \(connection.address)" : "\(context.principal)" }

    /// The connection's, made when it is first asked for.
    var groupSession: GroupSession {
        if let session = connection.groupSession {
            session.note(clientID: clientID, connection.clientSoftware)
            return session
        }
        let session = GroupSession(connection, clientID: clientID)
        session.charge(to: memoryOwner)
        connection.groupSession = session
        return session
    }
}
