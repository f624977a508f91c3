import KafkaProtocol

/// A subject in its context. With an empty name it stands for the whole context, which can have a configuration and a mode too.
struct Subject: Hashable, Comparable, Sendable, CustomStringConvertible {
    static let defaultContext = "."
    /// What `/config` and `/mode` address.
    static let defaults = Subject("", in: defaultContext)
    /// The fallback of all contexts.
    static let global = Subject("", in: ".__GLOBAL")
    private static let bytesMax = 1024

    /// ASCII, and begins with a dot.
    let context: String
    let name: Name

    init(_ name: String, in context: String) {
        self.name = Name(name)
        self.context = context
    }

    /// - Parameter context: applies unless the text names its own, as `:.CONTEXT:NAME`.
    init(parsing text: String, in context: String = Subject.defaultContext) throws {
        let bytes = text.utf8
        guard bytes.count <= Self.bytesMax, !bytes.contains(where: { $0 < 0x20 || $0 == 0x7F }) else {
            throw RegistryError(.invalidSubject, "A subject may have at most \(Self.bytesMax) bytes, and no control characters")
        }
        guard bytes.starts(with: ":.".utf8) else {
            self.init(text, in: context)
            return
        }
        let own = bytes.dropFirst().prefix { $0 != UInt8(ascii: ":") }
        let name = bytes.dropFirst(own.count + 2)
        // A second prefix would give two subjects the same qualified name, and so the same ACLs.
        guard own.allSatisfy({ $0 > 0x20 && $0 < 0x7F }), !name.starts(with: ":.".utf8) else {
            throw RegistryError(.invalidSubject, "The subject '\(text)' is not valid: expected one context, in ASCII and without spaces")
        }
        self.init(String(decoding: name, as: UTF8.self), in: String(decoding: own, as: UTF8.self))
    }

    /// - Parameter text: `NAME`, `.NAME` or `:.NAME:`.
    init(parsingContext text: String) throws {
        self.init("", in: try Subject(parsing: ":." + text.trimmingPrefix(":").trimmingPrefix(".")).context)
    }

    var isContext: Bool { name.text.isEmpty }

    /// Where its configuration and mode may be set, the most specific first.
    var scopes: [Subject] { [self, Subject("", in: context), .global] }

    /// The qualified name.
    var description: String { context == Self.defaultContext ? name.text : ":\(context):\(name.text)" }

    static func < (one: Subject, other: Subject) -> Bool {
        one.context == other.context ? one.name < other.name : one.context < other.context
    }
}

/// Names one version of a subject.
struct VersionKey: Hashable, Comparable, Sendable {
    var subject: Subject
    var number: Int32

    static func < (one: VersionKey, other: VersionKey) -> Bool { (one.subject, one.number) < (other.subject, other.number) }
}

/// A schema id. Each context counts its own.
struct ContextID: Hashable, Comparable, Sendable {
    var context: String
    var id: Int32

    static func < (one: ContextID, other: ContextID) -> Bool { (one.context, one.id) < (other.context, other.id) }
}
