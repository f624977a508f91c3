package import Coordination
import Environment
public import GroupCoordinator
public import KafkaMessages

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

extension CoordinatorClient {
    /// Removes the members from their group, even if no client waits for the response any more.
    package func leave(_ leave: GroupLeave, _ done: @escaping (Result<LeaveGroupResponse, CoordinatorError>) -> Void) {
        onGroup(
            leave.message.groupId, for: nil,
            { $0.classic.leave(leave.message, version: leave.version, from: leave.client, reply: $1, &$2) }, done: done)
    }
}
