import Authorization
package import NIOCore
package import RecordFormats
import TextCoding

/// A request of the REST API, with its route. The body is not parsed yet, so an event loop may create it.
package struct RegistryRequest: Sendable {
    private static let targetBytesMax = 8 << 10
    /// Confluent's parameters that Martlet does not implement. Other unknown names are ignored, as there: its own clients send some.
    private static let unsupported = ["findTags"]

    package let method: String
    /// The path and the query, percent-encoded.
    package let target: String
    package let body: ByteBuffer
    let route: RegistryRoute
    /// The context of unqualified subjects. A client chooses it with a base URL that ends in `/contexts/NAME`.
    let context: String
    private let query: [(name: String, value: String)]

    /// - Throws: a `RegistryError`.
    package init(method: String, target: String, body: ByteBuffer) throws {
        guard target.utf8.count <= Self.targetBytesMax else { throw RegistryError(.badRequest, "The URL is too long") }
        self.method = method
        self.target = target
        self.body = body
        let halves = Array(target.utf8).split(separator: UInt8(ascii: "?"), maxSplits: 1, omittingEmptySubsequences: false)
        query = try (halves.count > 1 ? halves[1] : []).split(separator: UInt8(ascii: "&")).map { pair in
            let name = pair.prefix { $0 != UInt8(ascii: "=") }
            return (try Self.decode(name, isQuery: true), try Self.decode(pair.dropFirst(name.count + 1), isQuery: true))
        }
        var path = try halves[0].split(separator: UInt8(ascii: "/")).map { try Self.decode($0, isQuery: false) }
        if path.count > 2, path[0] == "contexts" {
            context = try Subject(parsingContext: path[1]).context
            path.removeFirst(2)
        } else {
            context = Subject.defaultContext
        }
        route = try RegistryRoute(method == "HEAD" ? "GET" : method, path, in: context)
        if let name = Self.unsupported.first(where: { self[$0] != nil }) {
            throw RegistryError(.notPermitted, "The parameter \(name) is not supported")
        }
    }

    private static func decode(_ encoded: ArraySlice<UInt8>, isQuery: Bool) throws -> String {
        guard let text = PercentEncoding.decode(String(decoding: encoded, as: UTF8.self), plusIsSpace: isQuery) else {
            throw RegistryError(.badRequest, "The URL is not percent-encoded UTF-8")
        }
        return text
    }

    /// Whether only the leader may serve it.
    package var isWrite: Bool { route.change != nil }

    /// Whether it may be sent again when its outcome is unknown.
    package var isRepeatable: Bool { if case .register = route { true } else { false } }

    /// Checks the ACL of a write before it takes a place in the leader's queue.
    package func authorizeWrite(_ access: RegistryAccess) throws {
        if let change = route.change { try access.require(change.operation, on: change.subject) }
    }

    /// The subject that a write changes in place of the one that it names; empty if it follows no alias.
    func alias(in image: RegistryImage) -> String {
        guard let change = route.change, change.operation != .alterConfigs else { return "" }
        // A write to an invalid alias fails, with the same error.
        guard case .success(let target) = Result(catching: { try image.target(of: change.subject) }) else { return "" }
        return target == change.subject ? "" : "\(target)"
    }

    /// How the audit log shows a write; nil for a read. It omits schemas, metadata and rules, which may hold secrets.
    /// - Parameter image: this node's copy from before the write. It may be outdated, so it is used only if the response has no `alias`.
    package func audited(_ response: RegistryResponse, in image: RegistryImage) -> (
        action: String, type: String, name: String, details: [String]
    )? {
        guard let change = route.change else { return nil }
        var details = ["permanent", "force"].filter(flag).map { "\($0)=true" }
        let target = response.alias ?? alias(in: image)
        if !target.isEmpty { details.append("alias=\(target)") }
        if case .deleteVersion(_, let version) = route { details.append("version=\(version.map { "\($0)" } ?? "latest")") }
        // The response to a registration repeats the schema, and an event loop has no time to parse a large one.
        if response.body.utf8.count <= 16 << 10, case .success(let json) = Result(catching: { try JSONValue(text: response.body) }) {
            for name in ["id", "version", "compatibility", "compatibilityGroup", "alias", "mode", "error_code"] {
                if let value = json[name]?.string ?? json[name]?.integer.map({ "\($0)" }) { details.append("\(name)=\(value)") }
            }
        }
        return (change.action, change.subject.isContext ? "registry" : "subject", "\(change.subject)", details)
    }

    // MARK: - Parameters

    /// Nil if the parameter is missing or empty.
    subscript(name: String) -> String? { query.last { $0.name == name && !$0.value.isEmpty }?.value }

    func values(_ name: String) -> [String] { query.filter { $0.name == name }.map(\.value) }

    func flag(_ name: String) -> Bool { self[name]?.lowercased() == "true" }

    /// Applies `deleted` and `deletedOnly`.
    func lists(deleted isDeleted: Bool) -> Bool { flag("deletedOnly") ? isDeleted : !isDeleted || flag("deleted") }

    /// Applies `offset` and `limit`.
    func page<Element>(_ all: [Element]) throws -> ArraySlice<Element> {
        guard let offset = Int(self["offset"] ?? "0"), let limit = Int(self["limit"] ?? "-1") else {
            throw RegistryError(.badRequest, "offset and limit must be integers")
        }
        return all.dropFirst(max(0, offset)).prefix(limit > 0 ? limit : all.count)
    }

    /// With version -1, a registration makes its schema the latest, even if an older version has it.
    func demandsLatestVersion() throws -> Bool { try isWrite && json()["version"]?.int32 == -1 }

    func json() throws -> JSONValue {
        let json: JSONValue
        do {
            json = try JSONValue(parsing: Array(buffer: body)[...])
        } catch {
            throw RegistryError(.badRequest, "The request's body is not JSON: \(error)")
        }
        guard json.members != nil else { throw RegistryError(.badRequest, "The request's body is not a JSON object") }
        do { try json.checkMarks() } catch { throw RegistryError(.badRequest, "The request's body is not valid: \(error)") }
        return json
    }
}
