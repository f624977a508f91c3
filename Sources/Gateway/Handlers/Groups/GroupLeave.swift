public import Coordination
import Environment
public import GroupCoordinator
public import KafkaMessages
import PeerCalls

/// Members that leave a group, wherever that is coordinated. Clients that close send it once, to the coordinator that they know, and wait for no better one: left
/// there, their partitions would lie still until their sessions end.
public struct GroupLeave: Sendable {
    public var message: LeaveGroupRequest
    public var version: Int16
    public var client: GroupClient

    public init(_ message: LeaveGroupRequest, version: Int16, client: GroupClient) {
        (self.message, self.version, self.client) = (message, version, client)
    }
}

extension GatewayCore {
    /// How long the node that coordinates the group is waited for.
    private static let leavePatience: Duration = .seconds(1)

    /// Has the members leave, also when nobody waits for the answer any more.
    public func leave(_ leave: GroupLeave, _ done: @escaping (Result<LeaveGroupResponse, CoordinatorError>) -> Void) {
        onGroup(
            leave.message.groupId, for: nil,
            { $0.leave(leave.message, version: leave.version, from: leave.client, reply: $1, &$2) }, done: done)
    }

    /// Has the members leave a group that another node coordinates.
    /// - Parameter done: gets nil if that does not answer.
    func passOn(_ leave: GroupLeave, to node: NodeID, _ done: @escaping (LeaveGroupResponse?) -> Void) {
        let call = LeaveGroupCall(clientID: leave.client.clientID, host: leave.client.host, version: leave.version, message: leave.message)
        ask(for: Self.leavePatience) {
            shared.peerClient.send(call, to: node, done: $0)
        } done: {
            done(($0 ?? nil) ?? nil)
        }
    }
}
