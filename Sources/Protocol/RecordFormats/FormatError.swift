/// Why a schema, a key or a value cannot be decoded. The text may quote names from a schema, so escape it before it reaches a terminal.
package struct FormatError: Error, Hashable, CustomStringConvertible {
    package var description: String
    /// True if the schema registry failed. The bytes may then be valid.
    package var isOfRegistry: Bool
    /// True if the input is too large, too deep or too much work. It may be valid otherwise.
    package private(set) var isOverLimit = false
    /// True if a value fits several branches of a union.
    var isAmbiguous = false
    /// The path to the value that failed, such as `.items[2].sku`.
    private(set) var field = ""

    package init(_ description: String, isOfRegistry: Bool = false) {
        self.description = description
        self.isOfRegistry = isOfRegistry
    }

    package static func overLimit(_ description: String) -> FormatError {
        var error = FormatError(description)
        error.isOverLimit = true
        return error
    }

    /// The description, after the field if there is one.
    var located: String { field.isEmpty ? description : "field \(field.dropFirst(field.hasPrefix(".") ? 1 : 0).excerpt(300)): \(self)" }

    /// - Parameter step: `.NAME` or `[INDEX]`.
    func inside(_ step: String) -> FormatError {
        var error = self
        error.field = step.excerpt() + field
        return error
    }

    /// Adds a step to the path of the error that `body` throws.
    static func inside<Value>(_ step: @autoclosure () -> String, _ body: () throws -> Value) throws -> Value {
        do { return try body() } catch let error as FormatError { throw error.inside(step()) }
    }

    /// Gives the error of `body` its type, and puts its field into the description.
    static func reporting<Value>(_ body: () throws -> Value) throws(FormatError) -> Value {
        do {
            return try body()
        } catch let error as FormatError {
            throw error.isOverLimit ? .overLimit(error.located) : FormatError(error.located)
        } catch {
            throw FormatError("\(error)")
        }
    }
}

/// Counts the steps of one operation on untrusted input. It counts steps instead of time, so that every node reaches the same result.
final class StepBudget {
    private var left: Int
    private let activity: String

    /// - Parameter activity: the subject of the error's sentence.
    init(_ steps: Int, for activity: String) {
        left = steps
        self.activity = activity
    }

    var remaining: Int { left }

    func charge(_ steps: Int = 1) throws {
        left -= steps
        guard left >= 0 else { throw FormatError.overLimit("\(activity) is too much work, and was given up: simplify the schema") }
    }

    /// Charges for hashing, comparing or copying text.
    func charge(_ text: String) throws { try charge(1 + text.utf8.count / 16) }
}

/// The steps that the records of one batch share, or the versions that one schema is compared with. Each also has its own limit.
package final class BatchBudget {
    private(set) var left: Int

    package init(steps: Int) { left = steps }

    package var isExceeded: Bool { left < 0 }

    package func spend(_ steps: Int) { left -= steps }
}

extension StringProtocol {
    /// The beginning of untrusted text, for a message.
    func excerpt(_ bytesMax: Int = 100) -> String {
        utf8.count <= bytesMax ? String(self) : String(decoding: utf8.prefix(bytesMax), as: UTF8.self) + "..."
    }

    /// Java's order of strings, which normalized schemas use.
    func precedes(_ other: Self) -> Bool { utf16.lexicographicallyPrecedes(other.utf16) }
}

/// The limits that the decoders share. Past a limit, decoding fails with a message that names it.
enum FormatLimits {
    /// How deeply the values of a record, or the messages of a schema, may nest.
    static let depthMax = 100
    /// The length of a type's name with its namespace, in bytes. Without a limit, resolving names would take quadratic time.
    static let nameBytesMax = 1024

    static func check(depth: Int) throws {
        guard depth <= depthMax else { throw FormatError.overLimit("it is nested more than \(depthMax) levels deep") }
    }

    /// Swift sorts each run of combining marks, in quadratic time, whenever it hashes or compares a string. Unicode's stream-safe text
    /// has at most 30 in a row.
    private static let marksMax = 64

    static func checkMarks(in text: String) throws {
        guard text.utf8.count > 2 * marksMax, text.utf8.contains(where: { $0 >= 0xCC }) else { return }
        var run = 0
        for scalar in text.unicodeScalars {
            // Some Tibetan vowel signs have no combining class, but decompose into marks that have one.
            let isTibetanSign = scalar.value >= 0xF73 && scalar.value <= 0xF81
            run = isTibetanSign || scalar.properties.canonicalCombiningClass != .notReordered ? run + 1 : 0
            guard run <= marksMax else { throw FormatError.overLimit("a string has more than \(marksMax) combining marks in a row") }
        }
    }

    /// Joins a namespace, which may be empty, and a name.
    static func qualified(_ name: String, in namespace: String) throws -> String {
        guard namespace.utf8.count + name.utf8.count < nameBytesMax else {
            throw FormatError.overLimit("a type's name is longer than \(nameBytesMax) bytes")
        }
        return namespace.isEmpty ? name : "\(namespace).\(name)"
    }
}
