import AsyncHTTPClient
public import Environment
import Glibc
public import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import Platform

/// A store that speaks S3: SeaweedFS, MinIO, Amazon's own. Each call blocks its thread until the answer is there.
public final class S3Store: ObjectStore {
    public let address: StoreAddress
    private let client: HTTPClient
    private let signer: RequestSigner
    private let clock: any Environment.Clock

    /// For a whole request: an object has 16 MiB, as a rule.
    private static let patience: TimeAmount = .seconds(60)
    private static let connectionsMax = 16

    /// - Parameter authorities: the CAs that the store's certificate may come from, a PEM file; nil: what the system trusts.
    public init(_ address: StoreAddress, _ credentials: StoreCredentials, authorities: String? = nil, clock: any Environment.Clock) {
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

    /// Nothing may be asked any more.
    public func close() async throws { try await client.shutdown() }

    // MARK: - ObjectStore

    public func create(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) {
        _ = try ask(.PUT, name, [("if-none-match", "*")], content: content)
    }

    public func replace(_ name: String, _ content: ByteBuffer) throws(ObjectStoreError) { _ = try ask(.PUT, name, content: content) }

    public func read(_ name: String) throws(ObjectStoreError) -> ByteBuffer { try ask(.GET, name).content }

    public func readEnd(_ name: String, bytes: Int) throws(ObjectStoreError) -> ByteBuffer {
        try ask(.GET, name, [("range", "bytes=-\(bytes)")]).content
    }

    public func list(_ prefix: String, after: String?) throws(ObjectStoreError) -> [String] {
        var query = "list-type=2&prefix=\(Self.escaped(address.prefix + prefix))"
        if let after { query += "&start-after=\(Self.escaped(address.prefix + after))" }
        return try ask(.GET, nil, query: query).names.compactMap { name in
            name.hasPrefix(address.prefix) ? String(name.dropFirst(address.prefix.count)) : nil
        }
    }

    public func remove(_ name: String) throws(ObjectStoreError) {
        do throws(ObjectStoreError) { _ = try ask(.DELETE, name) } catch { if error != .notFound { throw error } }
    }

    // MARK: - Requests

    /// In a question's part behind the path.
    private static func escaped(_ text: String) -> String { text.replacing("/", with: "%2F") }

    /// - Parameter name: nil: the bucket is asked.
    private func ask(
        _ method: HTTPMethod, _ name: String?, _ more: [(String, String)] = [], query: String = "", content: ByteBuffer? = nil
    ) throws(ObjectStoreError) -> StoreAnswer {
        // The bucket of a store without buckets in its hosts' names has no slash behind it.
        let path = name.map { address.path + address.prefix + $0 } ?? (address.path == "/" ? "/" : String(address.path.dropLast()))
        let headers = signer.headers(
            method.rawValue, host: address.host, path: path, query: query, at: Self.time(clock.wallTime),
            content: address.isSecure ? nil : content ?? ByteBuffer())
        let answer: StoreAnswer
        do {
            let request = try HTTPClient.Request(
                url: "\(address.isSecure ? "https" : "http")://\(address.host)\(path)\(query.isEmpty ? "" : "?\(query)")", method: method,
                headers: HTTPHeaders([("host", address.host)] + headers.map { ($0.name, $0.value) } + more),
                body: content.map { .byteBuffer($0) })
            let response = try client.execute(request: request, deadline: .now() + Self.patience).wait()
            answer = StoreAnswer(status: Int(response.status.code), content: response.body ?? ByteBuffer())
        } catch {
            throw .unavailable("\(address.host): \(NetworkErrorText.cause(error))")
        }
        if let error = answer.error(address) { throw error }
        return answer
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
