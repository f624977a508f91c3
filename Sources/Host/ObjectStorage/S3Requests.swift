import Environment
import NIOCore
import NIOHTTP1
import Synchronization
import TextCoding

/// Signs and sends the requests of an ``S3Store``, and retries them with exponential backoff.
final class S3Requests: Sendable {
    private static let attemptsMax = 5
    /// Jitter shortens each pause by up to half.
    private static let pauses: ClosedRange<Duration> = .milliseconds(100) ... .seconds(1)
    /// No attempt begins later than this, so a store that hangs gets two.
    private static let retryWindow: Duration = .seconds(45)
    /// Google Cloud Storage and Cloudflare R2 accept one write a second to each name, and respond to more with status 429. Jitter lengthens
    /// this pause to up to twice as long.
    private static let writeInterval: Duration = .seconds(1)

    /// One attempt of an operation.
    struct Attempt {
        /// Whether an earlier attempt may have taken effect.
        let isRepeated: Bool
        /// Set by the operation if a write has got status 429, and so has not taken effect.
        var isWriteThrottled = false
    }

    private let address: StoreAddress
    private let transport: any StoreTransport
    private let provider: CredentialProvider
    private let clock: any Environment.Clock
    private let sleep: @Sendable (Duration) -> Void
    private let jitter: Mutex<SeededRandom>
    private let isStopped = Atomic(false)

    init(
        _ address: StoreAddress, transport: any StoreTransport, provider: CredentialProvider, clock: any Environment.Clock,
        sleep: @escaping @Sendable (Duration) -> Void
    ) {
        self.address = address
        self.transport = transport
        self.provider = provider
        self.clock = clock
        self.sleep = sleep
        jitter = Mutex(SeededRandom(seed: UInt64(truncatingIfNeeded: clock.now.nanoseconds)))
    }

    func stopRetrying() { isStopped.store(true, ordering: .relaxed) }

    /// Repeats an operation while it throws ``ObjectStoreError/unavailable(_:)``.
    ///
    /// A throttled write does not count as a failure, and is repeated for the whole window: all nodes write the same name when they start,
    /// and before a restore, and only one of them succeeds in each second.
    func retry<Value>(_ operation: (inout Attempt) throws(ObjectStoreError) -> Value) throws(ObjectStoreError) -> Value {
        let deadline = clock.now + Self.retryWindow
        var backoff = RetryPause(Self.pauses)
        var attempt = Attempt(isRepeated: false)
        while true {
            do throws(ObjectStoreError) { return try operation(&attempt) } catch {
                let pause = attempt.isWriteThrottled ? Self.writeInterval * 2 : backoff.failed()
                guard case .unavailable = error, backoff.failures < Self.attemptsMax, clock.now < deadline,
                    !isStopped.load(ordering: .relaxed)
                else { throw error }
                let percent = jitter.withLock { Int.random(in: 50...100, using: &$0) }
                sleep(pause * percent / 100)
                attempt = Attempt(isRepeated: attempt.isRepeated || !attempt.isWriteThrottled)
            }
        }
    }

    /// Sends a request once. If its credentials are rejected, it tries the source's new ones, and then the previous ones of a file.
    /// - Parameter name: the object; nil addresses the bucket.
    func send(
        _ method: HTTPMethod, _ name: String?, _ headers: [RequestSigner.Header] = [], query: String = "", content: ByteBuffer? = nil
    ) throws(ObjectStoreError) -> StoreResponse {
        // A path-style bucket URL has no trailing slash.
        let path =
            name.map { address.path + PercentEncoding.encode(address.prefix + $0, keepingSlashes: true) }
            ?? (address.path == "/" ? "/" : String(address.path.dropLast()))
        let url = "\(address.isSecure ? "https" : "http")://\(address.host)\(path)\(query.isEmpty ? "" : "?\(query)")"
        // S3 demands a signature for these. A proxy may change the others.
        let isSigned = { (header: RequestSigner.Header) in header.name.hasPrefix("x-amz-") || header.name.hasPrefix("content-") }
        func sendSigned(with credentials: StoreCredentials) throws(ObjectStoreError) -> StoreResponse {
            let signed = RequestSigner(credentials: credentials, region: address.region).headers(
                method.rawValue, host: address.host, path: path, query: query, at: clock.wallTime.text("%Y%m%dT%H%M%SZ"),
                content: address.isSecure ? nil : content ?? ByteBuffer(), adding: headers.filter(isSigned))
            var request = StoreRequest(method: method, url: url, headers: ["host": address.host], content: content)
            for header in signed + headers.filter({ !isSigned($0) }) { request.headers.add(name: header.name, value: header.value) }
            return try transport.send(request)
        }
        let first = try provider.credentials()
        var response = try sendSigned(with: first)
        let credentials = response.rejectsCredentials ? try provider.credentials(replacing: first) : first
        if credentials != first { response = try sendSigned(with: credentials) }
        guard let file = provider.file else { return response }
        return try file.fallBack(after: response, with: credentials, resend: sendSigned)
    }
}
