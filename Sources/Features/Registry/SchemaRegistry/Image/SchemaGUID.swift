import COpenSSL
import RecordFormats

/// The MD5 of a schema's content, which is the same in every registry.
struct SchemaGUID: Hashable, Sendable, CustomStringConvertible {
    private var value: UInt128 = 0

    init(bytes: some Sequence<UInt8>) { for byte in bytes { value = value << 8 | UInt128(byte) } }

    init?(_ text: String) {
        var count = 0
        for byte in text.utf8 where byte != UInt8(ascii: "-") {
            let digit: UInt8
            switch byte {
            case UInt8(ascii: "0")...UInt8(ascii: "9"): digit = byte - UInt8(ascii: "0")
            case UInt8(ascii: "a")...UInt8(ascii: "f"): digit = byte - UInt8(ascii: "a") + 10
            case UInt8(ascii: "A")...UInt8(ascii: "F"): digit = byte - UInt8(ascii: "A") + 10
            default: return nil
            }
            value = value << 4 | UInt128(digit)
            count += 1
        }
        guard count == 32 else { return nil }
    }

    init(of content: SchemaContent, by formula: ContractBytes.Formula = .confluent) throws {
        guard let guid = try Self.hashing(content, by: formula) else {
            throw RegistryError(.store, "OpenSSL's configuration on this node forbids MD5, which schema GUIDs need")
        }
        self = guid
    }

    /// Nil if this node may not use MD5.
    static func hashing(_ content: SchemaContent, by formula: ContractBytes.Formula = .confluent) throws -> SchemaGUID? {
        var input = Array(try content.text().utf8)
        for reference in content.references {
            input += (reference.name + reference.subjectText).utf8
            withUnsafeBytes(of: reference.target.number.bigEndian) { input += $0 }
        }
        input += try ContractBytes(metadata: content.metadata, ruleSet: content.ruleSet, by: formula).bytes
        var hash = [UInt8](repeating: 0, count: 16)
        return EVP_Digest(input, input.count, &hash, nil, EVP_md5(), nil) == 1 ? SchemaGUID(bytes: hash) : nil
    }

    var description: String { ValueText.uuid(withUnsafeBytes(of: value.bigEndian) { ArraySlice($0) }) }
}

/// What a schema's metadata and rules add to the input of its GUID. Their spelling does not matter, so this also serves to compare them.
struct ContractBytes: Equatable {
    enum Formula {
        case confluent
        /// Release 0.4.0 issued these GUIDs. They differ from Confluent's if a schema has metadata or rules.
        case firstRelease
    }

    private(set) var bytes: [UInt8] = []

    init(metadata: String?, ruleSet: String?, by formula: Formula = .confluent) throws {
        if let metadata {
            let json = try JSONValue(text: metadata)
            if formula == .confluent { begin(.metadata, json) }
            for part in ["tags", "properties", "sensitive"] { append(json[part]) }
        }
        if let ruleSet {
            let json = try JSONValue(text: ruleSet)
            if formula == .confluent { begin(.ruleSet, json) }
            for rule in json.rules { append(rule: rule, by: formula) }
            if formula == .confluent { append(json["enableAt"]) }
        }
    }

    /// Release 0.4.0 stored malformed ones too. A correction, such as brackets around a tag, must count as another schema.
    private mutating func begin(_ part: DataContract.Part, _ json: JSONValue) {
        switch Result(catching: { try part.canonical(json) }) {
        case .success: bytes.append(1)
        case .failure: bytes.append(2)
        }
    }

    private mutating func append(rule: JSONValue, by formula: Formula) {
        let complete = formula == .confluent ? DataContract.ruleDefaults.overlaid(with: rule) : rule
        for part in ["name", "doc", "kind", "mode", "type", "tags", "params", "expr", "onSuccess", "onFailure"] { append(complete[part]) }
        let isDisabled = rule["disabled"]?.boolean == true
        if isDisabled || formula == .firstRelease { bytes.append(isDisabled ? 1 : 0) }
    }

    /// Objects and lists count as Java's sorted maps and sets.
    private mutating func append(_ json: JSONValue?) {
        switch json {
        case .string(let text)?: bytes += text.utf8
        case .literal(let text)?: if text != "null" { bytes += text.utf8 }
        case .array(let items)?: for text in DataContract.sortedSet(items.compactMap(\.string)) { bytes += text.utf8 }
        case .object?:
            for member in json?.sortedByKey.members ?? [] {
                bytes += member.name.utf8
                append(member.value)
            }
        case nil: break
        }
    }
}
