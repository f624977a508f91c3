package import Browsing
import Foundation
import HTTPFetch
package import KafkaClient
import NIOCore
package import NodeConfig
package import RecordFormats
import TextCoding

/// A client of a schema registry with Confluent's REST API. It only reads schemas, and caches them.
package actor SchemaCache: SchemaSource {
    private enum Source: Sendable {
        case outside(RegistryOptions)
        case builtIn(BuiltInRegistry)
    }

    private struct Entry {
        var result: Result<RecordSchema, FormatError>
        var expiry: ContinuousClock.Instant
        /// What it counts towards the cache's limit.
        var bytes: Int
    }

    /// The time limit for a schema with all of its references.
    private static let patience: Duration = .seconds(5)
    /// An id never changes its schema, but a test registry may be wiped and count from 1 again.
    private static let schemaAgeMax: Duration = .seconds(600)
    private static let failureAgeMax: Duration = .seconds(5)
    /// In bytes of schema text. At the limit, the entries that expire first are dropped.
    private static let cacheBytesMax = 16 << 20
    /// What each entry counts in addition, which also limits their number.
    private static let entryBytes = 8 << 10

    private let source: Source
    private var cache: [SchemaKey: Entry] = [:]
    private var cacheBytes = 0
    private var loading: [SchemaKey: Task<Result<RecordSchema, FormatError>, Never>] = [:]
    /// The last failure to reach the registry. For a short time, other lookups fail at once instead of waiting too.
    private var outage: (error: FormatError, expiry: ContinuousClock.Instant)?

    package init(_ options: RegistryOptions) { source = .outside(options) }

    /// The cache holds what the client's user may read, so no other user may share it.
    package init(builtInto client: KafkaClient) { source = .builtIn(BuiltInRegistry(client)) }

    /// Nil for the built-in registry.
    package nonisolated var outside: RegistryOptions? { if case .outside(let options) = source { options } else { nil } }

    package func schema(_ key: SchemaKey) async -> Result<RecordSchema, FormatError> {
        if let entry = cache[key], entry.expiry > .now { return entry.result }
        if let task = loading[key] { return await task.value }
        let task = Task { await load(key) }
        loading[key] = task
        var result = await task.value
        loading[key] = nil
        var age = Self.schemaAgeMax
        if case .failure(let error) = result {
            age = Self.failureAgeMax
            // Keep an expired schema while the registry is down.
            if error.isOfRegistry, case .success(let old)? = cache[key]?.result { result = .success(old) }
        }
        store(result, as: key, for: age)
        return result
    }

    /// Whether a schema is registered for the keys or the values of an existing topic, under the default subject. It is not cached.
    package func hasSubject(for part: RecordPart, of topic: String) async throws -> Bool {
        let subject = SchemaKey.subject(of: topic, isKey: part == .key)
        let deadline = ContinuousClock.now + Self.patience
        do {
            guard outside != nil else {
                // A list omits what the user may not describe. Asking for the subject itself would make the node log a denial.
                return try await get("/subjects?subjectPrefix=\(subject)", until: deadline).items?.contains(.string(subject)) == true
            }
            _ = try await get("/subjects/\(subject)/versions/latest", until: deadline)
            return true
        } catch let error as FormatError where !error.isOfRegistry {
            return false
        }
    }

    /// The subjects that have a schema. They are not cached.
    package func subjects(of key: SchemaKey) async throws -> [String] {
        let deadline = ContinuousClock.now + Self.patience
        func subjects(ofID id: String, under subject: String?) async throws -> [String] {
            let query = subject.map { "?subject=\(PercentEncoding.encode($0))" } ?? ""
            return try await get("/schemas/ids/\(id)/versions\(query)", until: deadline).items?.compactMap { $0["subject"]?.string } ?? []
        }
        switch key.id {
        case .number(let id):
            // The same order as in `RecordSchema.load`, so that both find the same context.
            do {
                return try await subjects(ofID: "\(id)", under: key.subject)
            } catch let error as FormatError where !error.isOfRegistry {
                return try await subjects(ofID: "\(id)", under: nil)
            }
        case .guid(let guid):
            var found: [String] = []
            for entry in try await get("/schemas/guids/\(guid)/ids", until: deadline).items ?? [] {
                guard let id = entry["id"]?.integer else { continue }
                found += try await subjects(ofID: "\(id)", under: entry["context"]?.string.flatMap { $0 == "." ? nil : ":\($0):" })
            }
            return found
        }
    }

    private func store(_ result: Result<RecordSchema, FormatError>, as key: SchemaKey, for age: Duration) {
        var bytes = Self.entryBytes
        if case .success(let schema) = result { bytes += schema.textBytes }
        cacheBytes -= cache.removeValue(forKey: key)?.bytes ?? 0
        while cacheBytes + bytes > Self.cacheBytesMax, let first = cache.min(by: { $0.value.expiry < $1.value.expiry }) {
            cacheBytes -= first.value.bytes
            cache[first.key] = nil
        }
        cache[key] = Entry(result: result, expiry: .now + age, bytes: bytes)
        cacheBytes += bytes
    }

    private nonisolated func load(_ key: SchemaKey) async -> Result<RecordSchema, FormatError> {
        let deadline = ContinuousClock.now + Self.patience
        do {
            return .success(try await RecordSchema.load(key.id, subject: key.subject) { try await self.get($0, until: deadline) })
        } catch {
            return .failure(FormatError("schema \(key.id): \(error)", isOfRegistry: (error as? FormatError)?.isOfRegistry ?? true))
        }
    }

    private func get(_ path: String, until deadline: ContinuousClock.Instant) async throws -> JSONValue {
        if let outage, outage.expiry > .now { throw outage.error }
        switch source {
        case .outside(let options): return try await get(path, from: options, until: deadline)
        case .builtIn(let registry): return try await get(path, from: registry)
        }
    }

    private func get(_ path: String, from registry: BuiltInRegistry) async throws -> JSONValue {
        guard let reply = try await registry.request("GET", path) else {
            throw beginOutage("is off on this node: set schema-registry.listen")
        }
        let json = try JSONValue(parsing: reply.body[...])
        let message = json["message"]?.string ?? "status \(reply.status)"
        switch reply.status {
        case 200: return json
        case 403: throw FormatError(message)
        case 404: throw FormatError(path.hasPrefix("/schemas/") ? "the registry does not have it" : "the registry does not have \(path)")
        default: throw beginOutage("failed: \(message)")
        }
    }

    private func get(_ path: String, from options: RegistryOptions, until deadline: ContinuousClock.Instant) async throws -> JSONValue {
        let response: HTTPCall.Response
        do {
            response = try await request(path, to: options, timeout: deadline - .now).send()
        } catch {
            var cause = "\(error)"
            if let error = error as? HTTPCall.Failure {
                // This concerns only one schema.
                if case .tooLarge = error { throw failure("cannot be read: \(error)") }
                if case .timedOut = error { cause = "no response within \(Self.patience)" }
            }
            throw beginOutage("cannot be read: \(cause)")
        }
        switch response.status {
        case 200: break
        // The user may have access to the schema, but not to this subject. The lookup continues without it.
        case 403 where path.contains("?subject="): throw FormatError("the registry denies access to \(path)")
        case 404:
            // Other servers return 404 too, but without the registry's error code.
            guard response.text.contains("error_code") else { throw failure("returned status 404 for \(path): check the URL's path") }
            throw FormatError(path.hasPrefix("/schemas/") ? "the registry does not have it" : "the registry does not have \(path)")
        case 401: throw beginOutage(options.login == nil ? "requires a user and a password" : "rejected the user or the password")
        case 300..<400: throw failure("returned a redirect, which is not followed: configure the final URL")
        default: throw failure("returned status \(response.status) for \(path)")
        }
        do {
            return try JSONValue(parsing: ArraySlice(response.body.readableBytesView))
        } catch {
            throw failure("did not return a schema: \(error)")
        }
    }

    private func request(_ path: String, to options: RegistryOptions, timeout: Duration) throws -> HTTPCall {
        var request = try options.request(path, timeout: timeout)
        // The schema is a JSON string, and escapes make it longer.
        request.bytesMax = 2 * RecordSchema.textBytesMax
        return request
    }

    private func failure(_ what: String) -> FormatError {
        guard case .outside(let options) = source else { return FormatError("the built-in registry \(what)", isOfRegistry: true) }
        return FormatError("the registry at \(options.url) \(what)", isOfRegistry: true)
    }

    private func beginOutage(_ what: String) -> FormatError {
        outage = (failure(what), .now + Self.failureAgeMax)
        return failure(what)
    }
}
