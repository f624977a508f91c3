import Foundation
import HTTPFetch
package import KafkaClient
import NIOCore
import NIOHTTP1
package import NodeConfig
package import RecordFormats
import TextCoding
import TransportSecurity

/// Calls the REST API of a schema registry: a cluster's own through a Kafka connection, or any other over HTTP.
package struct RegistryClient: Sendable {
    /// An error that the registry has returned.
    package struct Rejection: Error, CustomStringConvertible {
        package var status: Int
        package var description: String
    }

    /// Each may have a megabyte.
    private static let schemasPerPage = 20

    private let patience: Duration
    private let exchange: @Sendable (_ method: String, _ target: String, _ body: [UInt8]) async throws -> RegistryReply

    /// - Parameter patience: how long to repeat a request while the registry is unavailable.
    package init(builtInto client: KafkaClient, patience: Duration) {
        self.patience = patience
        exchange = { method, target, body in
            if let reply = try await BuiltInRegistry(client).request(method, target, body: body) { return reply }
            throw FormatError(
                "the cluster serves no schema registry: set schema-registry.listen on its nodes, or pass --schema-registry URL")
        }
    }

    package init(_ options: RegistryOptions, patience: Duration) {
        self.patience = patience
        exchange = { method, target, body in
            var request = try options.request(target, timeout: patience)
            request.method = HTTPMethod(rawValue: method)
            if !body.isEmpty {
                request.body = ByteBuffer(bytes: body)
                request.headers.add(name: "Content-Type", value: "application/vnd.schemaregistry.v1+json")
            }
            do {
                let response = try await request.send()
                return RegistryReply(status: response.status, body: Array(buffer: response.body))
            } catch {
                throw FormatError("the registry at \(options.url) cannot be reached: \(error)", isOfRegistry: true)
            }
        }
    }

    /// - Parameter subject: empty for the registry as a whole.
    package static func path(_ route: String, _ subject: String) -> String {
        subject.isEmpty ? "/\(route)" : "/\(route)/\(PercentEncoding.encode(subject))"
    }

    @discardableResult package func send(_ method: String, _ target: String, _ body: JSONValue? = nil) async throws -> JSONValue {
        let deadline = ContinuousClock.now + patience
        let bytes = Array((body?.compactText ?? "").utf8)
        var reply = try await exchange(method, target, bytes)
        // A deletion that has timed out may still have happened.
        while reply.status >= 500 && method != "DELETE" || reply.status == 429, .now < deadline {
            try await Task.sleep(for: .milliseconds(250))
            reply = try await exchange(method, target, bytes)
        }
        if reply.status == 204 { return .object([]) }
        if case .success(let json) = Result(catching: { try JSONValue(parsing: reply.body[...]) }) {
            if reply.status == 200 { return json }
            if let code = json["error_code"]?.integer {
                throw Rejection(
                    status: reply.status, description: "\(json["message"]?.string ?? "\(method) \(target) failed") (error \(code))")
            }
        }
        let advice =
            [401, 403].contains(reply.status) ? "check the user and the password" : "check that the URL is that of a schema registry"
        throw FormatError("unexpected response with status \(reply.status) to \(method) \(target): \(advice)")
    }

    /// Nil if the registry does not have it.
    package func find(_ target: String) async throws -> JSONValue? {
        do { return try await send("GET", target) } catch let error as Rejection where error.status == 404 { return nil }
    }

    /// The subjects of all contexts, in order.
    package func subjects(withDeleted: Bool = false) async throws -> [String] {
        let flag = "deleted=\(withDeleted)"
        var names = try await allNames(at: "/subjects?subjectPrefix=%3A*%3A&\(flag)")
        // A registry without contexts takes the wildcard for a prefix.
        if names.isEmpty { names = try await allNames(at: "/subjects?\(flag)") }
        return names.sorted()
    }

    /// A registry may cut a list at a limit of its own without saying so. One that ignores `offset` returns nothing new.
    private func allNames(at target: String) async throws -> [String] {
        var names: [String] = []
        var seen = Set<[UInt8]>()
        while true {
            guard let page = try await send("GET", names.isEmpty ? target : "\(target)&offset=\(names.count)").items else {
                throw FormatError("the registry did not return a list of subjects")
            }
            let added: [String] = page.compactMap(\.string).filter { seen.insert(Array($0.utf8)).inserted }
            if added.isEmpty { return names }
            names += added
        }
    }

    /// The subjects that stand for another. No route lists them by themselves, and a registry may not report them at all.
    func aliases() async throws -> [String] {
        // Some registries lack the route, and say so without an error code.
        guard try await ![404, 405, 501].contains(exchange("GET", "/schemas?latestOnly=true&limit=1", []).status) else { return [] }
        var aliases = Set<String>()
        var seen = Set<String>()
        while true {
            let query = "aliases=true&latestOnly=true&subjectPrefix=%3A*%3A&limit=\(Self.schemasPerPage)&offset=\(seen.count)"
            let page = try await send("GET", "/schemas?\(query)").items ?? []
            let count = seen.count
            for schema in page {
                seen.insert(PercentEncoding.encode(schema["subject"]?.string ?? ""))
                aliases.formUnion(schema["aliases"]?.items?.compactMap(\.string) ?? [])
            }
            if seen.count == count { return aliases.sorted() }
        }
    }

    func ownMode(of subject: String) async throws -> String? { try await find(Self.path("mode", subject))?["mode"]?.string }

    /// The mode of the whole registry is not copied, because a migration makes that read-only. Some registries report it for each subject.
    func modeToCopy(of subject: String) async throws -> String? {
        guard let own = try await ownMode(of: subject), own != "IMPORT" else { return nil }
        return try await ownMode(of: "") == own ? nil : own
    }

    /// In ascending order; empty if the subject does not exist.
    package func versions(of subject: String, withDeleted: Bool = false) async throws -> [Int] {
        try await find("\(Self.path("subjects", subject))/versions?deleted=\(withDeleted)")?.items?.compactMap(\.integer).sorted() ?? []
    }

    /// - Parameter number: of a version, which may be soft-deleted; nil for the latest live one.
    package func version(_ number: Int?, of subject: String) async throws -> RegisteredVersion {
        let version = number.map { "\($0)?deleted=true" } ?? "latest"
        return try await RegisteredVersion(send("GET", "\(Self.path("subjects", subject))/versions/\(version)"), of: subject)
    }

    /// The level that applies to the subject, whether it is its own or inherited.
    package func compatibility(of subject: String) async throws -> String? {
        try await find("\(Self.path("config", subject))?defaultToGlobal=true")?["compatibilityLevel"]?.string
    }
}

/// A version of a subject, as a registry has returned it.
package struct RegisteredVersion: Sendable {
    package struct Reference: Encodable, Equatable, Sendable {
        package var name: String
        /// With the context, unless that is the default.
        package var subject: String
        package var version: Int
    }

    package let json: JSONValue
    package let subject: String
    package let number: Int
    package let id: Int
    package let text: String

    init(_ json: JSONValue, of subject: String) throws {
        guard let number = json["version"]?.integer, let id = json["id"]?.integer, let text = json["schema"]?.string else {
            throw FormatError("the registry's response for \(subject) lacks the version, the id or the schema")
        }
        self.json = json
        self.subject = subject
        self.number = number
        self.id = id
        self.text = text
    }

    package var type: String { json["schemaType"]?.string ?? SchemaType.avro.rawValue }

    package var references: [Reference] {
        (json["references"]?.items ?? []).map { item in
            let target = RecordSchema.subject(item["subject"]?.string ?? "", referencedFrom: subject)
            return Reference(
                name: item["name"]?.string ?? "", subject: String(target.trimmingPrefix(":.:")), version: item["version"]?.integer ?? -1)
        }
    }

    /// The lines of the schema, laid out for people.
    package var schemaLines: [String] {
        guard case .success(let value) = Result(catching: { try JSONValue(parsing: ArraySlice(text.utf8)) }) else {
            return Self.lines(text)
        }
        return Self.lines(value.indentedText)
    }

    /// The schema, and everything else in which two versions can differ.
    package var allLines: [String] {
        var lines = references.map { "reference \($0.name) = \($0.subject), version \($0.version)" }
        for name in ["metadata", "ruleSet"] {
            if let value = json[name], !value.isNull { lines += Self.lines("\(name) \(value.indentedText)") }
        }
        return schemaLines + (lines.isEmpty ? [] : [""] + lines)
    }

    private static func lines(_ text: String) -> [String] {
        let lines = text.split(omittingEmptySubsequences: false) { $0 == "\n" || $0 == "\r\n" }.map(String.init)
        return lines.last == "" ? lines.dropLast() : lines
    }
}

extension JSONValue {
    /// An object of the members that have a value.
    package init(members: KeyValuePairs<String, JSONValue?>) {
        self = .object(members.compactMap { name, value in value.map { Member(name: name, value: $0) } })
    }
}

extension RegistryOptions {
    func request(_ path: String, timeout: Duration) throws -> HTTPCall {
        let tls = isSecure ? try dialler() : nil
        var request = HTTPCall(
            basePath + path, host: server.host, port: Int(server.port), tls: tls, timeout: max(timeout, .milliseconds(1)))
        request.headers.add(name: "Accept", value: "application/vnd.schemaregistry.v1+json, application/json")
        if let login {
            let credentials = Data("\(login.user):\(try password())".utf8)
            request.headers.add(name: "Authorization", value: "Basic \(credentials.base64EncodedString())")
        }
        return request
    }
}
