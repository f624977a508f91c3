import AsyncHTTPClient
package import Environment
import Glibc
package import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import NetworkErrors
import Synchronization

/// An S3-compatible object store, such as SeaweedFS, MinIO or Amazon S3. Each call blocks until the response arrives.
package final class S3Store: ObjectStore {
    package let address: StoreAddress
    private let client: HTTPClient
    private let signer: RequestSigner
    private let clock: any Environment.Clock
    /// Set once the store rejects `If-None-Match` with 501. Later writes omit the header.
    private let refusesConditions = Atomic(false)

    /// The timeout of a whole request. A typical object has 16 MiB.
    private static let patience: TimeAmount = .seconds(60)
    private static let connectionsMax = 16

    /// - Parameter authorities: the CAs that the store's certificate may come from, a PEM file; nil: what the system trusts.
    package init(_ address: StoreAddress, _ credentials: StoreCredentials, authorities: String? = nil, clock: any Environment.Clock) {
        self.address = address
        self.clock = clock
        signer = RequestSigner(credentials: credentials, region: address.region)
        var configuration = HTTPClient.Configuration()
        configuration.redirectConfiguration = .disallow
        configuration.timeout = HTTPClient.Configuration.Timeout(connect: .seconds(5), read: .seconds(30))
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = Self.connectionsMax
        configuration.httpVersion = .http1Only
        if let authorities {
            var tls = TLSConfiguration.makeClientConfiguration()
            tls.trustRoots = .file(authorities)
            configuration.tlsConfiguration = tls
        }
        client = HTTPClient(eventLoopGroupProvider: .shared(MultiThreadedEventLoopGroup.singleton), configuration: configuration)
    }

    /// No requests are allowed afterwards.
    package func close() async throws { try await client.shutdown() }

    /// Checks that objects can be listed and created, by creating a small object twice.
    /// - Returns: whether the store rejects overwrites. If not, only the naming protects objects: the same name means the same records.
    package func probe() throws(ObjectStoreError) -> Bool {
        _ = try list("topics/", after: nil)
        do throws(ObjectStoreError) {
            for _ in 0..<2 {
                try create("README.txt", ByteBuffer(string: "An archive of Martlet: martlet archive list shows what it holds.\n"))
            }
            return false
        } catch {
            guard error == .exists else { throw error }
            return true
        }
    }

    // MARK: - ObjectStore

    package func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        if refusesConditions.load(ordering: .relaxed) { return try replace(name, content) }
        let answer = try send(.PUT, name, [("if-none-match", "*")], query: "", content: content)
        if answer.status == 501 {
            refusesConditions.store(true, ordering: .relaxed)
            return try replace(name, content)
        }
        if let error = answer.error(address) { throw error }
    }

    package func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) { _ = try ask(.PUT, name, content: content) }

    package func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer { try ask(.GET, name).content }

    package func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer {
        try ask(.GET, name, [("range", "bytes=-\(bytes)")]).content
    }

    package func list(_ prefix: String, after: String?) throws(ObjectStoreError) -> [String] {
        var query = "list-type=2&prefix=\(Self.escaped(address.prefix + prefix))"
        if let after { query += "&start-after=\(Self.escaped(address.prefix + after))" }
        var page = try ask(.GET, nil, query: query).page()
        // A page may be empty though more follow, as where many objects were deleted from a bucket with versions.
        var tokens: Set<String> = []
        while page.names.isEmpty, let token = page.next {
            guard tokens.insert(token).inserted else { throw .unavailable("its object listing repeats a continuation token") }
            page = try ask(.GET, nil, query: "continuation-token=\(Self.escaped(token))&\(query)").page()
        }
        return page.names.compactMap { name in
            name.hasPrefix(address.prefix) ? String(name.dropFirst(address.prefix.count)) : nil
        }
    }

    package func remove(_ name: String) throws(ObjectStoreError) {
        do throws(ObjectStoreError) { _ = try ask(.DELETE, name) } catch { if error != .notFound { throw error } }
    }

    // MARK: - Requests

    /// Percent-encodes a query value.
    private static func escaped(_ text: String) -> String {
        text.utf8.map { byte in
            if StoreAddress.isPlain(byte) || byte == UInt8(ascii: "~") { return String(Unicode.Scalar(byte)) }
            return (byte < 16 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }.joined()
    }

    /// - Parameter name: the object; nil addresses the bucket.
    private func ask(
        _ method: HTTPMethod, _ name: String?, _ more: [(String, String)] = [], query: String = "", content: ByteBuffer? = nil
    ) throws(ObjectStoreError) -> StoreAnswer {
        let answer = try send(method, name, more, query: query, content: content)
        if let error = answer.error(address) { throw error }
        return answer
    }

    private func send(
        _ method: HTTPMethod, _ name: String?, _ more: [(String, String)], query: String, content: ByteBuffer?
    ) throws(ObjectStoreError) -> StoreAnswer {
        // A path-style bucket URL has no trailing slash.
        let path = name.map { address.path + address.prefix + $0 } ?? (address.path == "/" ? "/" : String(address.path.dropLast()))
        let headers = signer.headers(
            method.rawValue, host: address.host, path: path, query: query, at: Self.time(clock.wallTime),
            content: address.isSecure ? nil : content ?? ByteBuffer())
        do {
            let request = try HTTPClient.Request(
                url: "\(address.isSecure ? "https" : "http")://\(address.host)\(path)\(query.isEmpty ? "" : "?\(query)")", method: method,
                headers: HTTPHeaders([("host", address.host)] + headers.map { ($0.name, $0.value) } + more),
                body: content.map { .byteBuffer($0) })
            let response = try client.execute(request: request, deadline: .now() + Self.patience).wait()
            return StoreAnswer(status: Int(response.status.code), content: response.body ?? ByteBuffer())
        } catch {
            throw .unavailable("\(address.host): \(NetworkErrorText.cause(error))")
        }
    }

    /// `20261224T165400Z`
    private static func time(_ time: WallTime) -> String {
        var seconds = time_t(time.milliseconds / 1000)
        var parts = tm()
        gmtime_r(&seconds, &parts)
        func digits(_ number: Int32) -> String { number < 10 ? "0\(number)" : "\(number)" }
        let day = "\(parts.tm_year + 1900)\(digits(parts.tm_mon + 1))\(digits(parts.tm_mday))"
        return "\(day)T\(digits(parts.tm_hour))\(digits(parts.tm_min))\(digits(parts.tm_sec))Z"
    }
}
