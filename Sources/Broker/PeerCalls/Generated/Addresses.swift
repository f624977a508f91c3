// Made by schema-compiler from Schemas/Peers/Calls/Addresses.schema. Do not edit: change the schema and run it again.

package import ClusterMetadata
package import Coordination
package import Environment

/// Has a node connect to the sender's advertised addresses, as a client would. The response has a problem for each, or "" if it works.
package struct ProbeAddressesCall: PeerCall {
    package static let kind: UInt8 = 130
    package typealias Response = [String]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = false

    package var addresses: [ClientAddress]

    package init(addresses: [ClientAddress]) {
        self.addresses = addresses
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let addresses = try [ClientAddress](from: &reader)
        self.init(addresses: addresses)
    }

    package func write(to writer: inout EntryWriter) {
        self.addresses.write(to: &writer)
    }
}

extension ClientAddress: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let endpoint = try Endpoint(from: &reader)
        let speaksTLS = try Bool(from: &reader)
        self.init(endpoint, speaksTLS: speaksTLS)
    }

    package func write(to writer: inout EntryWriter) {
        self.endpoint.write(to: &writer)
        self.speaksTLS.write(to: &writer)
    }
}

/// Requests a node's advertised addresses. A node without metadata has no other way to learn them.
package struct EndpointsCall: PeerCall {
    package static let kind: UInt8 = 160
    package typealias Response = [Endpoint]
    package typealias ResponseEncoding = OwnEncoding<Response>
    package static let responseRepeatsKind = true
    package static let failsWithNode = false

    package init() {}

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        self.init()
    }

    package func write(to writer: inout EntryWriter) {}
}

/// Gives a node that is not registered the peer addresses of the members, so that it connects to the controller.
package struct MemberAddresses: PeerNotification, Equatable {
    package static let kind: UInt8 = 165

    package var members: [MemberAddress]

    package init(members: [MemberAddress]) {
        self.members = members
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let members = try [MemberAddress](from: &reader)
        self.init(members: members)
    }

    package func write(to writer: inout EntryWriter) {
        self.members.write(to: &writer)
    }
}

package struct MemberAddress: PeerValue, Equatable {
    package var node: NodeID
    package var endpoint: Endpoint

    package init(node: NodeID, endpoint: Endpoint) {
        self.node = node
        self.endpoint = endpoint
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let node = try NodeID(from: &reader)
        let endpoint = try Endpoint(from: &reader)
        self.init(node: node, endpoint: endpoint)
    }

    package func write(to writer: inout EntryWriter) {
        self.node.write(to: &writer)
        self.endpoint.write(to: &writer)
    }
}
