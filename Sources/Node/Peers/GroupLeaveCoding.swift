import Coordination
import Environment
import Gateway
import GroupCoordinator
import KafkaMessages
import KafkaProtocol
import NIOCore

/// How a node has members leave a group that another one coordinates.
enum GroupLeaveCoding {
    static func question(_ leave: GroupLeave) -> ByteBuffer {
        var writer = EntryWriter()
        writer.int(PeerRequestKind.leave.rawValue)
        writer.text(leave.client.clientID)
        writer.text(leave.client.host)
        writer.int(leave.version)
        writer.text(leave.message.groupId)
        writer.text(leave.message.memberId)
        writer.list(leave.message.members) {
            $0.text($1.memberId)
            $0.optionalText($1.groupInstanceId)
            $0.optionalText($1.reason)
        }
        return writer.buffer
    }

    static func leave(_ question: ByteBuffer) throws(EntryCodingError) -> GroupLeave {
        var reader = EntryReader(question)
        _ = try reader.int(UInt8.self)
        let (clientID, host, version) = (try reader.text(), try reader.text(), try reader.int(Int16.self))
        var message = LeaveGroupRequest()
        message.groupId = try reader.text()
        message.memberId = try reader.text()
        message.members = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            var member = LeaveGroupRequest.MemberIdentity()
            member.memberId = try reader.text()
            member.groupInstanceId = try reader.optionalText()
            member.reason = try reader.optionalText()
            return member
        }
        // The connection is another node's: it may have the number of one here.
        let client = GroupClient(connection: ConnectionID(core: .max, serial: .max), clientID: clientID, host: host)
        return GroupLeave(message, version: version, client: client)
    }

    /// - Parameter response: nil: the members could not leave.
    static func answer(_ response: LeaveGroupResponse?) -> ByteBuffer {
        var writer = EntryWriter()
        writer.int(PeerRequestKind.leave.rawValue)
        writer.flag(response != nil)
        guard let response else { return writer.buffer }
        writer.int(response.errorCode.rawValue)
        writer.list(response.members) {
            $0.text($1.memberId)
            $0.optionalText($1.groupInstanceId)
            $0.int($1.errorCode.rawValue)
        }
        return writer.buffer
    }

    /// A node of a release that does not know the question answers something else.
    static func response(_ answer: ByteBuffer) throws(EntryCodingError) -> LeaveGroupResponse? {
        var reader = EntryReader(answer)
        let kind = try reader.int(UInt8.self)
        guard kind == PeerRequestKind.leave.rawValue else { throw EntryCodingError(description: "unexpected response kind \(kind)") }
        guard try reader.flag() else { return nil }
        var response = LeaveGroupResponse()
        response.errorCode = ErrorCode(rawValue: try reader.int(Int16.self))
        response.members = try reader.list { (reader: inout EntryReader) throws(EntryCodingError) in
            var member = LeaveGroupResponse.MemberResponse()
            member.memberId = try reader.text()
            member.groupInstanceId = try reader.optionalText()
            member.errorCode = ErrorCode(rawValue: try reader.int(Int16.self))
            return member
        }
        return response
    }
}

extension Node {
    /// Has members leave a group, as another node asks.
    func take(leave question: ByteBuffer, number: UInt64, from peer: NodeID) {
        do throws(EntryCodingError) {
            let leave = try GroupLeaveCoding.leave(question)
            inboxes[home].post { [questions] core in
                core.gateway.coordinatorClient.leave(leave) { result in
                    let response: LeaveGroupResponse? = if case .success(let response) = result { response } else { nil }
                    questions.answer(number, of: peer, GroupLeaveCoding.answer(response))
                }
            }
        } catch {
            environment.log(.warning, "cannot decode a forwarded LeaveGroup request from node \(peer): \(error)")
        }
    }
}
