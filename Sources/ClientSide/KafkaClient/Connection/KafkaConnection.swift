import KafkaMessages
public import KafkaProtocol
public import NIOCore
import Synchronization
public import TransportSecurity

/// One connection to a node, for `async` callers. Any task may use it, and concurrent requests are pipelined.
public final class KafkaConnection: Sendable {
    public let address: BrokerAddress
    /// The API versions that the node supports.
    public let versions: ServedVersions
    /// The certificate that the node presented; nil without TLS.
    public let certificate: CertificateDetails?
    private let pipe: NIOLoopBound<RequestPipe>
    private let loop: any EventLoop
    private let isBroken = Atomic(false)

    /// False once a request has found the connection broken.
    var isUsable: Bool { !isBroken.load(ordering: .relaxed) }

    private init(versions: ServedVersions, pipe: NIOLoopBound<RequestPipe>, loop: any EventLoop) {
        address = pipe.value.address
        certificate = pipe.value.certificate
        self.versions = versions
        self.pipe = pipe
        self.loop = loop
    }

    /// Connects and requests the node's API versions.
    public static func connect(
        to address: BrokerAddress, on group: any EventLoopGroup, options: ClientOptions
    ) async throws(KafkaClientError) -> KafkaConnection {
        let loop = group.next()
        do {
            return try await PipeConnector.connect(to: address, on: loop, options: options).flatMapThrowing { pipe in
                guard let versions = pipe.value.versions else {
                    throw KafkaClientError.closed(by: "\(address)", reason: "it did not report its API versions")
                }
                return KafkaConnection(versions: versions, pipe: pipe, loop: loop)
            }.get()
        } catch let error as KafkaClientError {
            throw error
        } catch {
            throw .cannotConnect(to: "\(address)", reason: ConnectFailure(error))
        }
    }

    /// Sends a request in the highest version that both sides support, and waits for the response.
    ///
    /// - Parameters:
    ///   - newest: the highest version to use; nil for no limit.
    ///   - timeout: how long to wait for the response; nil for `requestTimeout`.
    @_semantics("optimize.sil.specialize.generic.never")
    public func send<Request: RequestMessage>(
        _ request: Request, newest: Int16? = nil, timeout: Duration? = nil
    ) async throws(KafkaClientError) -> Request.Response {
        var newest = newest
        // v6 has topic ids only. Programs that were written before it set only the names.
        if Request.apiKey == .txnOffsetCommit, let commit = request as? TxnOffsetCommitRequest,
            commit.topics.contains(where: { $0.topicId == .zero })
        {
            newest = min(newest ?? .max, 5)
        }
        guard let version = versions.highest(Request.self, newest: newest) else { throw .unsupported(Request.apiKey, at: "\(address)") }
        let result = await withCheckedContinuation { (done: CheckedContinuation<Result<Request.Response, KafkaClientError>, Never>) in
            whenLoggedIn { self.pipe.value.send(request, version: version, timeout: timeout) { done.resume(returning: $0) } }
        }
        return try value(of: result)
    }

    /// Sends a request that has no response, and waits until it is written to the socket.
    public func sendWithoutAnswer<Request: RequestMessage>(_ request: Request) async throws(KafkaClientError) {
        guard let version = versions.highest(Request.self) else { throw .unsupported(Request.apiKey, at: "\(address)") }
        let result = await withCheckedContinuation { (done: CheckedContinuation<Result<Void, KafkaClientError>, Never>) in
            whenLoggedIn { self.pipe.value.sendWithoutAnswer(request, version: version) { done.resume(returning: $0) } }
        }
        try value(of: result)
    }

    /// Closes the connection. Requests in flight fail.
    public func close() { loop.execute { self.pipe.value.close() } }

    private func value<Value>(of result: Result<Value, KafkaClientError>) throws(KafkaClientError) -> Value {
        if case .failure(let error) = result, error.breaksConnection { isBroken.store(true, ordering: .relaxed) }
        return try result.get()
    }

    private func whenLoggedIn(_ ask: @escaping @Sendable () -> Void) { loop.execute { self.pipe.value.whenLoggedIn(ask) } }
}

extension KafkaClientError {
    /// Whether a connection is of no further use after this error.
    var breaksConnection: Bool {
        switch self {
        case .cannotConnect, .closed, .timedOut, .badAnswer: true
        case .unwritable, .unsupported, .refused, .invalid: false
        }
    }
}
