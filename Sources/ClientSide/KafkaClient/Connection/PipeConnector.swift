public import NIOCore
import KafkaMessages
import KafkaProtocol
import NIOPosix
import NameResolution

/// Opens a connection, requests the node's API versions, and authenticates.
public enum PipeConnector {
    /// Connects on a loop of the caller's choice.
    ///
    /// - Returns: the pipe, on `loop`; fails with ``KafkaClientError``.
    public static func connect(
        to address: BrokerAddress, on loop: any EventLoop, options: ClientOptions
    ) -> EventLoopFuture<NIOLoopBound<RequestPipe>> {
        // One pipe for each address that is tried. The pipeline cannot be asked later: it is empty if the server has closed at once.
        let pipes = NIOLoopBoundBox.makeEmptyBox(valueType: [ObjectIdentifier: RequestPipe].self, eventLoop: loop)
        return ClientBootstrap(group: loop)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(.maxMessagesPerRead, value: 16)
            .channelOption(.recvAllocator, value: AdaptiveRecvByteBufferAllocator(minimum: 1024, initial: 4096, maximum: 256 << 10))
            .connectTimeout(TimeAmount(options.connectTimeout))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipe = RequestPipe(address: address, options: options)
                    try options.tls?.secure(
                        channel, host: address.host, secured: { pipe.certificate = $0 }, failed: { pipe.handshakeFailed($0) })
                    try channel.pipeline.syncOperations.addHandler(pipe)
                    pipes.value = (pipes.value ?? [:]).merging([ObjectIdentifier(channel): pipe]) { _, new in new }
                }
            }
            .connect(resolving: address.host, port: address.port, on: loop)
            .flatMapErrorThrowing { throw KafkaClientError.cannotConnect(to: "\(address)", reason: ConnectFailure($0)) }
            .flatMapThrowing { channel in
                guard let pipe = pipes.value?[ObjectIdentifier(channel)] else { preconditionFailure("every channel is initialised") }
                return NIOLoopBound(pipe, eventLoop: loop)
            }
            .flatMap { pipe in
                let known = loop.makePromise(of: Void.self)
                requestVersions(pipe.value, version: options.expectedBroker == nil ? 3 : 5, options, known)
                return known.futureResult.map { pipe }
            }
    }

    /// v3 sends the client's software name. A node that is too old for v3 returns an error in the v0 format (KIP-511), and the request is
    /// then repeated in v0.
    private static func requestVersions(
        _ pipe: RequestPipe, version: Int16, _ options: ClientOptions, _ known: EventLoopPromise<Void>
    ) {
        let request = ApiVersionsRequest.with {
            $0.clientSoftwareName = options.software.name
            $0.clientSoftwareVersion = options.software.version
            $0.clusterId = options.expectedBroker?.clusterID
            $0.nodeId = options.expectedBroker?.id ?? -1
        }
        let timeout = options.handshakeTimeout.map { min($0, options.requestTimeout) }
        pipe.sendForBody(request, version: version, timeout: timeout) { result in
            do throws(KafkaClientError) {
                let body = try result.get()
                let code = body.getInteger(at: body.readerIndex, as: Int16.self).map(ErrorCode.init)
                if code == .unsupportedVersion, version > 0 { return requestVersions(pipe, version: 0, options, known) }
                let response = try RequestPipe.decode(ApiVersionsRequest.self, body, version: version, from: pipe.address).get()
                guard response.errorCode.isNone else { throw .refused(response.errorCode, about: "\(pipe.address)", detail: nil) }
                pipe.versions = ServedVersions(response)
                guard let login = options.login else { return known.succeed() }
                login.logIn(pipe) { result in
                    switch result {
                    case .success: known.succeed()
                    case .failure(let error):
                        pipe.close()
                        known.fail(error)
                    }
                }
            } catch {
                pipe.close()
                known.fail(error)
            }
        }
    }
}
