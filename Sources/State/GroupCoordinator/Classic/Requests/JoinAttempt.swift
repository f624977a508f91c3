import Coordination
import Environment
import KafkaMessages

/// A JoinGroup request that is being processed.
struct JoinAttempt {
    let request: JoinGroupRequest
    let version: Int16
    let client: GroupClient
    /// The request's protocols, copied out of the network buffer.
    let protocols: [MemberProtocol]
    let reply: Reply<JoinGroupResponse>
    var memberID: String

    init(
        request: JoinGroupRequest, version: Int16, client: GroupClient, protocols: [MemberProtocol],
        reply: @escaping Reply<JoinGroupResponse>
    ) {
        self.request = request
        self.version = version
        self.client = client
        self.protocols = protocols
        self.reply = reply
        memberID = request.memberId
    }

    var metadataBytes: Int { protocols.reduce(0) { $0 + $1.metadata.count } }

    func parked(at now: Instant) -> ParkedJoin { ParkedJoin(reply: reply, version: version, since: now) }
}
