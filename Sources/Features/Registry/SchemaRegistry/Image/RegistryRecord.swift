import Environment
package import NIOCore
import RecordFormats

/// A record of the registry's topic, in the JSON of Confluent's `_schemas`. A nil stands for a tombstone.
enum RegistryRecord: Sendable {
    case version(VersionKey, SubjectVersion?)
    /// Soft-deletes the versions up to a number.
    case subjectDeletion(Subject, through: Int32?)
    case config(Subject, JSONValue?)
    case mode(Subject, RegistryMode?)
    /// This case and the following are Martlet's own. Their key type is `NOOP`, which other readers of the format skip.
    case retirement(ContextID, SchemaGUID)
    /// A leader or another registry may have assigned the ids up to this one, so later only an import may use them.
    case reservation(ContextID)
    case marker(LeaderMarker)

    var key: String {
        func named(_ type: String, _ subject: Subject) -> String {
            #"{"keytype":"\#(type)","subject":\#(subject == .defaults ? "null" : subject.quoted),"magic":0}"#
        }
        return switch self {
        case .version(let key, _): #"{"keytype":"SCHEMA","subject":\#(key.subject.quoted),"version":\#(key.number),"magic":1}"#
        case .subjectDeletion(let subject, _): named("DELETE_SUBJECT", subject)
        case .config(let subject, _): named("CONFIG", subject)
        case .mode(let subject, _): named("MODE", subject)
        case .retirement(let id, _): named("NOOP", Subject("retired-\(id.id)", in: id.context))
        case .reservation(let id): named("NOOP", Subject("reserved", in: id.context))
        case .marker: named("NOOP", Subject("leader", in: Subject.defaultContext))
        }
    }

    var value: String? {
        switch self {
        case .version(let key, let version):
            guard let version else { return nil }
            let schema = version.schema
            let verbatim = version.schema.isImported ? #""verbatim":true,"# : ""
            return #"{"subject":\#(key.subject.quoted),"version":\#(key.number),"id":\#(schema.id),"guid":"\#(schema.guid)","#
                + #""deleted":\#(version.isDeleted),\#(verbatim)\#(schema.content.members)}"#
        case .subjectDeletion(let subject, let last): return last.map { #"{"subject":\#(subject.quoted),"version":\#($0)}"# }
        case .config(_, let config): return config?.compactText
        case .mode(_, let mode): return mode.map { #"{"mode":"\#($0.rawValue)"}"# }
        case .retirement(let id, let guid): return #"{"id":\#(id.id),"guid":"\#(guid)"}"#
        case .reservation(let id): return #"{"maxId":\#(id.id)}"#
        case .marker(let marker):
            return #"{"epoch":\#(marker.leader.epoch),"time":\#(marker.leader.time.milliseconds),"idFloor":\#(marker.idFloor)}"#
        }
    }

    init(key: [UInt8], value: [UInt8]?) throws {
        if let value, key.starts(with: #"{"keytype":"SCHEMA","#.utf8) {
            self = try Self.decodeVersion(value)
            return
        }
        let key = try JSONValue(parsing: key[...])
        let value = try value.map { try JSONValue(parsing: $0[...]) }
        let subject = try Self.subject(key["subject"]?.string ?? "")
        switch (key["keytype"]?.string, value) {
        case ("SCHEMA", nil): self = .version(VersionKey(subject: subject, number: try Self.need(key["version"]?.int32)), nil)
        case ("DELETE_SUBJECT", _): self = .subjectDeletion(subject, through: try value.map { try Self.need($0["version"]?.int32) })
        case ("CONFIG", _): self = .config(subject, value)
        case ("MODE", _): self = .mode(subject, try value.map { try Self.need(RegistryMode(rawValue: $0["mode"]?.string ?? "")) })
        case ("NOOP", let value?) where value["epoch"] != nil:
            let time = WallTime(milliseconds: Int64(try Self.need(value["time"]?.integer)))
            let leader = SeenEpoch(try Self.need(value["epoch"]?.int32), at: time)
            self = .marker(LeaderMarker(leader: leader, idFloor: try Self.need(value["idFloor"]?.int32)))
        case ("NOOP", let value?) where value["maxId"] != nil:
            self = .reservation(ContextID(context: subject.context, id: try Self.need(value["maxId"]?.int32)))
        case ("NOOP", let value?):
            let id = ContextID(context: subject.context, id: try Self.need(value["id"]?.int32))
            self = .retirement(id, try Self.need(SchemaGUID(value["guid"]?.string ?? "")))
        default: throw FormatError("its key type is unknown")
        }
    }

    /// Without the checks for a client's names: together with its context, a name may be longer than a client can send.
    private static func subject(_ text: String) throws -> Subject {
        guard text.utf8.starts(with: ":.".utf8) else { return Subject(text, in: Subject.defaultContext) }
        let parts = text.utf8.dropFirst().split(separator: UInt8(ascii: ":"), maxSplits: 1, omittingEmptySubsequences: false)
        return Subject(String(decoding: try need(parts.dropFirst().first), as: UTF8.self), in: String(decoding: parts[0], as: UTF8.self))
    }

    private static func need<Value>(_ value: Value?) throws -> Value {
        guard let value else { throw FormatError("a field is missing or invalid") }
        return value
    }

    private static func decodeVersion(_ bytes: [UInt8]) throws -> RegistryRecord {
        guard let (name, version) = PlainVersionReader.read(bytes) else { return try parseVersion(bytes) }
        return .version(VersionKey(subject: try subject(name), number: version.number), version)
    }

    /// Does not parse the schema's text, which is most of the bytes. It is the last member, and has a backslash before each quote.
    static func parseVersion(_ bytes: [UInt8]) throws -> RegistryRecord {
        let label = #","schema":"#.utf8
        var start = bytes.count - 3
        while start > 0, bytes[start] != UInt8(ascii: "\"") || bytes[start - 1] == UInt8(ascii: "\\") { start -= 1 }
        guard start > label.count, bytes[(start - label.count)..<start].elementsEqual(label) else { throw FormatError("it has no schema") }
        let head = try JSONValue(parsing: bytes[..<(start - label.count)] + [UInt8(ascii: "}")])
        let key = VersionKey(subject: try subject(need(head["subject"]?.string)), number: try need(head["version"]?.int32))
        let content = SchemaContent(
            type: try need(SchemaType(rawValue: head["schemaType"]?.string ?? "")),
            quotedText: String(decoding: bytes[start...].dropLast(), as: UTF8.self),
            references: try SchemaReference.list(head["references"], in: key.subject.context), metadata: head["metadata"]?.compactText,
            ruleSet: head["ruleSet"]?.compactText)
        let guid = try need(SchemaGUID(head["guid"]?.string ?? ""))
        let isImported = head["verbatim"] != nil
        // Hashing needs the text, so it is left out where the result is known.
        let mayDiffer = content.metadata != nil || content.ruleSet != nil || isImported
        let contentGUID = try (mayDiffer ? SchemaGUID.hashing(content) : nil) ?? guid
        let schema = StoredSchema(
            id: try need(head["id"]?.int32), guid: guid, contentGUID: contentGUID, content: content, isImported: isImported)
        return .version(key, SubjectVersion(number: key.number, isDeleted: head["deleted"]?.boolean == true, schema: schema))
    }
}

/// Consecutive records of the registry's topic.
package struct RegistryRecords: Sendable {
    fileprivate let all: [RegistryRecord]

    /// - Throws: if a record cannot be decoded. It must not be skipped, because it may hold an id.
    package init(encoded: [(key: ByteBuffer?, value: ByteBuffer?)]) throws {
        all = try encoded.map { key, value in
            try RegistryRecord(key: key.map { Array(buffer: $0) } ?? [], value: value.map { Array(buffer: $0) })
        }
    }
}

extension RegistryImage {
    package mutating func replay(decoded records: RegistryRecords) {
        for record in records.all { replay(record) }
    }

    /// - Throws: if a record cannot be decoded. The image is then unchanged.
    package mutating func replay(encoded: [(key: ByteBuffer?, value: ByteBuffer?)]) throws {
        replay(decoded: try RegistryRecords(encoded: encoded))
    }
}
