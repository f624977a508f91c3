import RecordFormats

/// Selects records. A record must meet all conditions that are set. Keys and values match as they are stored, or as they are decoded.
package struct RecordFilter: Sendable {
    enum Verdict {
        case match, mismatch
        /// No match, but a key or value that might have matched could not be decoded.
        case undecoded(FormatError)
    }

    /// Text that the key, the value or a header contains.
    private var needle: Needle?
    /// The whole key.
    private var key: String?
    /// `NAME`, or `NAME=VALUE` with the whole value.
    private var header: String?
    /// A condition on the value, which must be JSON or have a schema.
    private var field: FieldCondition?
    /// What to tell the user if no record matches: the filter is valid, but looks mistyped.
    package private(set) var hint: String?

    /// Matches every record.
    init() {}

    /// - Throws: a `FormatError` if `field` is not a valid condition.
    package init(contains text: String?, key: String?, header: String?, field: String?) throws {
        if let field { try FilterTypos.checkOperators(in: field) }
        needle = text.map { Needle($0) }
        self.key = key
        self.header = header
        self.field = try field.map(FieldCondition.init)
        hint = field.flatMap(FilterTypos.hint(forCondition:)) ?? header.flatMap(FilterTypos.hint(forHeader:))
    }

    /// - Parameter decode: returns the decoded key or value; nil if there is nothing to decode.
    func verdict(on record: some RecordFields, decode: (_ isKey: Bool) throws -> Result<DecodedField, FormatError>?) throws -> Verdict {
        if let header, try !Self.has(header: header, record) { return .mismatch }
        var failure: FormatError?
        func decoded(isKey: Bool) throws -> DecodedField? {
            guard let result = try decode(isKey) else { return nil }
            switch result {
            case .success(let field): return field
            case .failure(let error):
                failure = error
                return nil
            }
        }
        var mismatch: Verdict { failure.map(Verdict.undecoded) ?? .mismatch }
        if let key, record.key?.elementsEqual(key.utf8) != true {
            let found = try decoded(isKey: true)
            let texts: [String] = [found?.json, found?.bareJSON].compactMap { $0 }
            guard texts.contains(where: { $0 == key || $0 == "\"\(key)\"" }) else { return mismatch }
        }
        if let field {
            guard let value = record.value else { return .mismatch }
            let found = try decoded(isKey: false)
            let text = found.map { ArraySlice($0.json.utf8) } ?? ArraySlice(value)
            do {
                let bare = try found?.bareJSON.map { try JSONValue(parsing: ArraySlice($0.utf8)) }
                guard field.holds(for: try JSONValue(parsing: text), bare: bare) else { return .mismatch }
            } catch {
                return .undecoded(failure ?? FormatError("\(error)"))
            }
        }
        guard let needle, try !Self.contains(needle, record) else { return .match }
        for isKey in [false, true] { if let field = try decoded(isKey: isKey), needle.isIn(field.json) { return .match } }
        return mismatch
    }

    private static func has(header: String, _ record: some RecordFields) throws -> Bool {
        let wanted = header.utf8.split(separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
        var isFound = false
        try record.forEachHeader { name, value in
            if name.elementsEqual(wanted[0]), wanted.count == 1 || value?.elementsEqual(wanted[1]) == true { isFound = true }
        }
        return isFound
    }

    private static func contains(_ needle: Needle, _ record: some RecordFields) throws -> Bool {
        var isFound = false
        func look(_ field: UnsafeRawBufferPointer?) { if !isFound, let field { isFound = needle.isIn(bytes: field) } }
        look(record.key)
        look(record.value)
        try record.forEachHeader { name, value in
            look(name)
            look(value)
        }
        return isFound
    }
}
