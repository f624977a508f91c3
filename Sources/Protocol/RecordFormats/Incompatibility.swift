/// Which of two versions of a schema must read the other's data.
package enum CompatibilityDirection: Sendable {
    /// The new schema reads data of the old one.
    case backward
    case forward

    var reader: String { choose("the new schema", "the old schema") }
    var writer: String { choose("the old schema", "the new schema") }

    /// A user can change only the new schema, so most explanations differ by direction.
    func choose(_ backward: String, _ forward: String) -> String { self == .backward ? backward : forward }

    /// "from OLD to NEW".
    func change(reader: String, writer: String) -> String {
        "from \(choose(writer, reader).excerpt(200)) to \(choose(reader, writer).excerpt(200))"
    }
}

/// One reason why a schema may not follow another.
package struct Incompatibility: Hashable, Sendable, CustomStringConvertible {
    static let reportedMax = 20

    /// The kind of change. Where Confluent's registry has an `errorType` for it, this is the same word.
    package var code: String
    /// The field or type; empty for the schema as a whole.
    package var path: String
    package var problem: String
    /// What would be allowed.
    package var remedy: String

    init(_ code: String, at path: String = "", _ problem: String, remedy: String) {
        self.code = code
        self.path = path.excerpt(300)
        self.problem = problem
        self.remedy = remedy
    }

    package var description: String { "\(path.isEmpty ? "" : "\(path): ")\(problem); \(remedy) [\(code)]" }
}
