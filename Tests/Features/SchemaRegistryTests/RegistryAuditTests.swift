import NIOCore
import RecordFormats
import Testing

@testable import SchemaRegistry

/// The `alias` detail of a write in the audit log.
@Suite struct RegistryAuditTests {
    private let registry = TestRegistry()

    private func request(_ method: String, _ target: String, _ body: String = "") throws -> RegistryRequest {
        try RegistryRequest(method: method, target: target, body: ByteBuffer(string: body))
    }

    @Test(
        arguments: [
            ("s", "pay", ["alias=pay"]), ("s", ":.:pay", ["alias=pay"]), (":.t:s", "pay", ["alias=:.t:pay"]), ("s", "s", []), ("s", "", []),
        ] as [(String, String, [String])])
    func theLogNamesTheSubjectThatTheLeaderDeleted(subject: String, alias: String, details: [String]) throws {
        for name in ["s", "pay", ":.t:pay"] { try registry.register(name, TestRegistry.avro("a")) }
        try registry.call("PUT /config/\(subject)", #"{"alias":"old"}"#)
        let outdated = registry.image
        var batch = RegistryBatch(after: outdated, epoch: 1, isClusterRestored: false, parser: registry.parser, clock: registry.clock)
        let change = batch.add(try request("PUT", "/config/\(subject)", #"{"alias":"\#(alias)"}"#), access: .unrestricted)
        try #require(change?.status == 200)

        let deletion = try request("DELETE", "/subjects/\(subject)")
        let decided = batch.add(deletion, access: .unrestricted)
        let response = try #require(decided)
        #expect(response.status == 200)
        #expect(deletion.audited(response, in: outdated)?.details == details)
    }

    @Test func aNodeUsesItsOwnCopyIfTheLeaderDoesNotNameTheAlias() throws {
        try registry.call("PUT /config/s", #"{"alias":"pay"}"#)
        let deletion = try request("DELETE", "/subjects/s")
        #expect(deletion.audited(RegistryResponse("[1]"), in: registry.image)?.details == ["alias=pay"])
    }
}
