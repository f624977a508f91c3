import Environment
import RecordFormats
import Synchronization

/// Parses schemas with their references, and caches the stored ones. Any worker thread.
package final class ParsedSchemas: Sendable {
    private struct Cache {
        /// An entry keeps its stored schema alive, so that no other gets its address.
        var entries: [ObjectIdentifier: (stored: StoredSchema, parsed: ParsedSchema)] = [:]
        var bytes = 0
    }

    /// In bytes of text. A parsed schema takes about ten times as much. At the limit the cache is cleared.
    private static let cacheBytesMax = 4 << 20

    let limits: RegistryLimits
    private let cache = Mutex(Cache())

    package init(limits: RegistryLimits) { self.limits = limits }

    /// - Parameter batch: pays for parsing, because its records may alternate between more schemas than the cache holds.
    func parsed(_ schema: StoredSchema, in image: RegistryImage, within batch: BatchBudget? = nil) throws -> ParsedSchema {
        let key = ObjectIdentifier(schema)
        if let known = cache.withLock({ $0.entries[key]?.parsed }) { return known }
        let content = schema.content
        let parsed = try ParsedSchema(
            type: content.type, text: content.text(), imports: Self.imports(of: content.references, in: image), strict: false)
        // A Protobuf schema also holds the built-in imports.
        let bytes: Int = parsed.textBytes + (content.type == .protobuf ? 6 << 10 : 256)
        batch?.spend(bytes)
        cache.withLock { cache in
            if cache.bytes > Self.cacheBytesMax { cache = Cache() }
            cache.entries[key] = (schema, parsed)
            cache.bytes += bytes
        }
        return parsed
    }

    /// All direct and indirect references, each before its users.
    /// - Parameter access: must allow Read on them all, because an error or a resolved schema reveals their content.
    static func imports(of references: [SchemaReference], in image: RegistryImage, access: RegistryAccess = .unrestricted) throws
        -> [SchemaImport]
    {
        let limits = SchemaLimits()
        var imports: [SchemaImport] = []
        var seen = Set<String>()
        var bytes = 0
        func add(_ references: [SchemaReference]) throws {
            for reference in references where seen.insert(reference.name).inserted {
                try access.require(.read, on: reference.target.subject)
                guard let content = image[reference.target]?.schema.content else { throw reference.unresolved }
                let text = try content.text()
                bytes += text.utf8.count
                guard seen.count <= limits.importsMax, bytes <= limits.textBytesMax else {
                    throw RegistryError(
                        .tooLarge, "A schema may reference \(limits.importsMax) schemas with \(limits.textBytesMax) bytes in total")
                }
                try add(content.references)
                imports.append(SchemaImport(name: reference.name, text: text))
            }
        }
        try add(references)
        return imports
    }
}

extension SchemaReference {
    var unresolved: RegistryError {
        RegistryError(
            .invalidSchema,
            "Invalid schema: the reference '\(name)' needs version \(target.number) of subject '\(target.subject)': register that first")
    }
}
