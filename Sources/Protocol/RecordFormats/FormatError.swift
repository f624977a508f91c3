/// Why a schema, a key or a value cannot be decoded. The text may quote names from a schema, so escape it before it reaches a terminal.
package struct FormatError: Error, Hashable, CustomStringConvertible {
    package var description: String
    /// True if the schema registry failed. The bytes may then be valid.
    package var isOfRegistry: Bool

    package init(_ description: String, isOfRegistry: Bool = false) {
        self.description = description
        self.isOfRegistry = isOfRegistry
    }
}

/// The limits that the decoders share. Past a limit, decoding fails with a message that names it.
enum FormatLimits {
    /// How deeply the values of a record, or the messages of a schema, may nest.
    static let depthMax = 100
    /// The length of a type's name with its namespace, in bytes. Without a limit, resolving names would take quadratic time.
    static let nameBytesMax = 1024

    static func check(depth: Int) throws {
        guard depth <= depthMax else { throw FormatError("it is nested more than \(depthMax) levels deep") }
    }

    /// Joins a namespace, which may be empty, and a name.
    static func qualified(_ name: String, in namespace: String) throws -> String {
        guard namespace.utf8.count + name.utf8.count < nameBytesMax else {
            throw FormatError("a type's name is longer than \(nameBytesMax) bytes")
        }
        return namespace.isEmpty ? name : "\(namespace).\(name)"
    }
}
