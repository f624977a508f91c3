import COpenSSL
import RecordFormats

/// The MD5 of a schema's content, which is the same in every registry.
struct SchemaGUID: Hashable, Sendable, CustomStringConvertible {
    private var value: UInt128 = 0

    init(bytes: some Sequence<UInt8>) { for byte in bytes { value = value << 8 | UInt128(byte) } }

    init?(_ text: String) {
        let digits = text.utf8.filter { $0 != UInt8(ascii: "-") }
        guard digits.count == 32, let value = UInt128(String(decoding: digits, as: UTF8.self), radix: 16) else { return nil }
        self.value = value
    }

    init(of content: SchemaContent) throws {
        var input = Array(try content.text().utf8)
        for reference in content.references {
            input += (reference.name + reference.subjectText).utf8
            withUnsafeBytes(of: reference.target.number.bigEndian) { input += $0 }
        }
        if let metadata = try content.metadata.map({ try JSONValue(text: $0) }) {
            for part in ["tags", "properties", "sensitive"] { Self.append(metadata[part], to: &input) }
        }
        if let rules = try content.ruleSet.map({ try JSONValue(text: $0) }) {
            for rule in ["migrationRules", "domainRules", "encodingRules"].flatMap({ rules[$0]?.items ?? [] }) {
                for part in ["name", "doc", "kind", "mode", "type", "tags", "params", "expr", "onSuccess", "onFailure"] {
                    Self.append(rule[part], to: &input)
                }
                input.append(rule["disabled"]?.boolean == true ? 1 : 0)
            }
        }
        var hash = [UInt8](repeating: 0, count: 16)
        guard EVP_Digest(input, input.count, &hash, nil, EVP_md5(), nil) == 1 else {
            throw RegistryError(.store, "OpenSSL's configuration on this node forbids MD5, which schema GUIDs need")
        }
        self.init(bytes: hash)
    }

    /// Objects and lists count as sorted maps and sets.
    private static func append(_ json: JSONValue?, to input: inout [UInt8]) {
        switch json {
        case .string(let text)?: input += text.utf8
        case .literal(let text)?: if text != "null" { input += text.utf8 }
        case .array(let items)?: for text in items.compactMap(\.string).sorted() { input += text.utf8 }
        case .object(let members)?:
            for member in members.sorted(by: { $0.name < $1.name }) {
                input += member.name.utf8
                append(member.value, to: &input)
            }
        case nil: break
        }
    }

    var description: String { ValueText.uuid(withUnsafeBytes(of: value.bigEndian) { ArraySlice($0) }) }
}
