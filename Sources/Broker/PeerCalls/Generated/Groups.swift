// Made by schema-compiler from Schemas/Peers/Calls/Groups.schema. Do not edit: change the schema and run it again.

package import Coordination
package import KafkaMessages
import KafkaProtocol

/// Forwards a LeaveGroup request to the group's coordinator. The response is nil if the members could not leave.
package struct LeaveGroupCall: PeerCall {
    package static let kind: UInt8 = 136
    package typealias Response = LeaveGroupResponse?
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = true

    package var clientID: String
    package var host: String
    /// The version of the client's request.
    package var version: Int16
    package var message: LeaveGroupRequest

    package init(clientID: String, host: String, version: Int16, message: LeaveGroupRequest) {
        self.clientID = clientID
        self.host = host
        self.version = version
        self.message = message
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let clientID = try String(from: &reader)
        let host = try String(from: &reader)
        let version = try Int16(from: &reader)
        let message = try LeaveGroupRequest(from: &reader)
        self.init(clientID: clientID, host: host, version: version, message: message)
    }

    package func write(to writer: inout EntryWriter) {
        self.clientID.write(to: &writer)
        self.host.write(to: &writer)
        self.version.write(to: &writer)
        self.message.write(to: &writer)
    }
}

extension LeaveGroupRequest: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.groupId = try String(from: &reader)
        self.memberId = try String(from: &reader)
        self.members = try [LeaveGroupRequest.MemberIdentity](from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.groupId.write(to: &writer)
        self.memberId.write(to: &writer)
        self.members.write(to: &writer)
    }
}

extension LeaveGroupRequest.MemberIdentity: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.memberId = try String(from: &reader)
        self.groupInstanceId = try String?(from: &reader)
        self.reason = try String?(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.memberId.write(to: &writer)
        self.groupInstanceId.write(to: &writer)
        self.reason.write(to: &writer)
    }
}

extension LeaveGroupResponse: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.errorCode = try ErrorCode(from: &reader)
        self.members = try [LeaveGroupResponse.MemberResponse](from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.errorCode.write(to: &writer)
        self.members.write(to: &writer)
    }
}

extension LeaveGroupResponse.MemberResponse: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
        self.memberId = try String(from: &reader)
        self.groupInstanceId = try String?(from: &reader)
        self.errorCode = try ErrorCode(from: &reader)
    }

    package func write(to writer: inout EntryWriter) {
        self.memberId.write(to: &writer)
        self.groupInstanceId.write(to: &writer)
        self.errorCode.write(to: &writer)
    }
}

/// Requests what a node has seen of clients that lost a connection. The response has an element for each client.
package struct ClientTracesCall: PeerCall {
    package static let kind: UInt8 = 140
    package typealias Response = [ClientTrace]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = false
    package static let failsWithNode = false

    package var clients: [LostClient]

    package init(clients: [LostClient]) {
        self.clients = clients
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let clients = try [LostClient](from: &reader)
        self.init(clients: clients)
    }

    package func write(to writer: inout EntryWriter) {
        self.clients.write(to: &writer)
    }
}

extension LostClient: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let client = try ClientPlace(from: &reader)
        let ago = try Milliseconds.read(from: &reader)
        self.init(client, ago: ago)
    }

    package func write(to writer: inout EntryWriter) {
        self.client.write(to: &writer)
        Milliseconds.write(self.ago, to: &writer)
    }
}

extension ClientPlace: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let clientID = try String(from: &reader)
        let address = try String(from: &reader)
        self.init(clientID: clientID, address: address)
    }

    package func write(to writer: inout EntryWriter) {
        self.clientID.write(to: &writer)
        self.address.write(to: &writer)
    }
}

extension ClientTrace: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let hasLostOthers = try Bool(from: &reader)
        let isBack = try Bool(from: &reader)
        self.init(hasLostOthers: hasLostOthers, isBack: isBack)
    }

    package func write(to writer: inout EntryWriter) {
        self.hasLostOthers.write(to: &writer)
        self.isBack.write(to: &writer)
    }
}
