package import Coordination
import Environment
package import GroupCoordinator
package import KafkaMessages

/// A LeaveGroup request that can be forwarded to the current coordinator. A closing client sends it once, to the coordinator that it knows,
/// and does not retry. Without forwarding, its partitions would not be consumed until its session times out.
package struct GroupLeave: Sendable {
    package var message: LeaveGroupRequest
    package var version: Int16
    package var client: GroupClient

    package init(_ message: LeaveGroupRequest, version: Int16, client: GroupClient) {
        self.message = message
        self.version = version
        self.client = client
    }
}

extension CoordinatorClient {
    /// Removes the members from their group, even if no client waits for the response any more.
    package func leave(_ leave: GroupLeave, _ done: @escaping (Result<LeaveGroupResponse, CoordinatorError>) -> Void) {
        onGroup(
            leave.message.groupId, for: nil,
            { $0.leave(leave.message, version: leave.version, from: leave.client, reply: $1, &$2) }, done: done)
    }
}
