import Authorization
import Environment
import KafkaProtocol
import NIOCore
import RecordFormats
import Testing

@testable import SchemaRegistry

/// A registry without a node: a leader, its log, and a clock that the test moves.
final class TestRegistry {
    struct StoppedClock: Environment.Clock {
        var now = Instant.origin
        var wallTime = WallTime(milliseconds: 1_800_000_000_000)
    }

    struct Reply {
        var text: String
        var json: JSONValue

        var id: Int? { json["id"]?.integer }
        var version: Int? { json["version"]?.integer }
        /// 200 without an error.
        var code: Int { json["error_code"]?.integer ?? 200 }
    }

    private(set) var image = RegistryImage()
    private(set) var log: [(key: String, value: String?)] = []
    var clock = StoppedClock()
    var epoch: Int32 = 1
    var copies = CopiedRecords.none
    private var skipped = CopiedRecords.none
    var access = RegistryAccess.unrestricted
    let parser: ParsedSchemas

    init(limits: RegistryLimits = RegistryLimits()) { parser = ParsedSchemas(limits: limits) }

    /// A record of optional integers.
    static func avro(_ fields: String..., name: String = "R") -> String {
        #"{"type":"record","name":"\#(name)","fields":\#(fields.map { #"{"name":"\#($0)","type":"int","default":0}"# }.jsonArray)}"#
    }

    func pass(milliseconds: Int64) { clock.wallTime = WallTime(milliseconds: clock.wallTime.milliseconds + milliseconds) }

    func restrict(to acls: [(AccessOperation, String)]) {
        var (rules, authorizer) = (AccessRules(), Authorizer(Authorizer.Settings()))
        for (operation, subject) in acls { rules.insert(AccessRule(.allow, operation, on: .subject(subject), to: "User:a")) }
        access = RegistryAccess(authorizer.rights(of: Name("User:a"), at: "::1", by: rules, version: 1), isTrial: false) { _, _ in }
    }

    /// - Parameter line: the method and the target.
    @discardableResult func call(_ line: String, _ body: String = "") throws -> Reply {
        let parts = line.split(separator: " ", maxSplits: 1).map(String.init)
        let text: String
        switch Result(catching: { try RegistryRequest(method: parts[0], target: parts[1], body: ByteBuffer(string: body)) }) {
        case .success(let request): text = try serve(request).body
        case .failure(let error): text = RegistryResponse(failure: error).body
        }
        return Reply(text: text, json: try JSONValue(text: text.isEmpty ? "null" : text))
    }

    /// - Parameter more: further members of the body, each with a comma after it.
    @discardableResult func post(_ target: String, _ schema: String, _ more: String = "") throws -> Reply {
        try call("POST \(target)", #"{\#(more)"schema":\#(schema.quoted)}"#)
    }

    @discardableResult func register(_ subject: String, _ schema: String, _ more: String = "") throws -> Reply {
        try post("/subjects/\(subject)/versions", schema, more)
    }

    private func serve(_ request: RegistryRequest) throws -> RegistryResponse {
        let operation = RegistryOperation(request, access: access, image: image, parser: parser, clock: clock)
        guard request.isWrite else { return operation.immediateResponse() ?? operation.response(clusterID: "c") }
        while true {
            var batch = RegistryBatch(
                after: image, epoch: epoch, isClusterRestored: false, copies: copies, skipped: skipped, parser: parser, clock: clock)
            let response = batch.add(request, access: access)
            try append(batch.reservations + batch.records)
            skipped = copies
            if let response { return response }
            pass(milliseconds: 100)
        }
    }

    private func append(_ records: [(key: String, value: String?)]) throws {
        log += records
        for (key, value) in records { try image.replay(encoded: [(ByteBuffer(string: key), value.map { ByteBuffer(string: $0) })]) }
        var audit = InvariantAudit()
        RegistryInvariants.check(image, &audit)
        #expect(audit.violations == [])
    }

    func reload(from records: [(key: String, value: String?)]) throws {
        (image, log) = (RegistryImage(), [])
        try append(records)
    }

    /// Keeps the newest record of each key, unless it is a tombstone.
    func compact() throws {
        var seen: Set<Name> = []
        try reload(from: log.reversed().filter { seen.insert(Name($0.key)).inserted && $0.value != nil }.reversed())
    }
}
