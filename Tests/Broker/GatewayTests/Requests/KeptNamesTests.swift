import KafkaMessages
import KafkaProtocol
import Testing

@testable import Gateway

/// What a connection keeps of the names that its client chooses.
@Suite struct KeptNamesTests {
    private let fixture = GatewayFixture(partitions: 1)
    private let long = String(repeating: "x", count: 30_000)

    @Test func theSoftwareNameIsShortened() throws {
        let client = fixture.connect()
        let request = ApiVersionsRequest.with { ($0.clientSoftwareName, $0.clientSoftwareVersion) = (long, long) }
        #expect(try fixture.ask(request, version: 3, on: client, as: ApiVersionsResponse.self)?.errorCode == ErrorCode.none)
        #expect(client.connection.clientSoftware?.description.utf8.count == 513)
    }

    @Test func aMemberWithVeryLongNamesIsNotRemembered() throws {
        let client = fixture.connect()
        for member in ["m", long] {
            try fixture.send(HeartbeatRequest.with { ($0.groupId, $0.memberId) = ("g", member) }, version: 4, on: client.connection)
        }
        #expect(client.connection.groupSession?.members.map(\.id) == ["m"])
        #expect(client.connection.groupSession?.client.user == "User:ANONYMOUS at 198.51.100.7")
    }
}
