public import KafkaProtocol
public import NIOCore
public import TransportSecurity

/// One connection to a node, for `async` callers. Any task; requests of several tasks travel without waiting for one another.
public final class KafkaConnection: Sendable {
    public let address: BrokerAddress
    /// What the node serves.
    public let versions: ServedVersions
    /// What the node has shown; nil without TLS.
    public let certificate: CertificateDetails?
    private let pipe: NIOLoopBound<RequestPipe>
    private let loop: any EventLoop

    private init(versions: ServedVersions, pipe: NIOLoopBound<RequestPipe>, loop: any EventLoop) {
        address = pipe.value.address
        certificate = pipe.value.certificate
        self.versions = versions
        self.pipe = pipe
        self.loop = loop
    }

    /// Connects and asks for the versions served.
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

    /// Sends a request in the highest version that both sides have, and waits for its answer.
    ///
    /// - Parameters:
    ///   - newest: no version above this one is used; nil: no such limit.
    ///   - timeout: of the answer; the options' if nil.
    public func send<Request: RequestMessage>(
        _ request: Request, newest: Int16? = nil, timeout: Duration? = nil
    ) async throws(KafkaClientError) -> Request.Response {
        guard let version = versions.highest(Request.self, newest: newest) else { throw .unsupported(Request.apiKey, at: "\(address)") }
        let result = await withCheckedContinuation { (done: CheckedContinuation<Result<Request.Response, KafkaClientError>, Never>) in
            whenLoggedIn { self.pipe.value.send(request, version: version, timeout: timeout) { done.resume(returning: $0) } }
        }
        return try result.get()
    }

    /// Sends a request to which no answer comes, and waits until the system has its bytes.
    public func sendWithoutAnswer<Request: RequestMessage>(_ request: Request) async throws(KafkaClientError) {
        guard let version = versions.highest(Request.self) else { throw .unsupported(Request.apiKey, at: "\(address)") }
        let result = await withCheckedContinuation { (done: CheckedContinuation<Result<Void, KafkaClientError>, Never>) in
            whenLoggedIn { self.pipe.value.sendWithoutAnswer(request, version: version) { done.resume(returning: $0) } }
        }
        try result.get()
    }

    /// Ends the connection; what is not answered fails.
    public func close() { loop.execute { self.pipe.value.close() } }

    private func whenLoggedIn(_ ask: @escaping @Sendable () -> Void) { loop.execute { self.pipe.value.whenLoggedIn(ask) } }
}
