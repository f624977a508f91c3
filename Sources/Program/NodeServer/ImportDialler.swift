import Environment
import FeatureInterfaces
import NIOCore
import NIOPosix
import RecordFormats
import SeaweedMQ
import Synchronization

/// Connects the links that import from SeaweedMQ to the node's `ImportServer`, and passes all others on.
final class ImportDialler: SourceConnector {
    private let others: any SourceConnector
    private let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
    /// Nil if the node has no filer.
    private let source: NIOLoopBoundBox<any ImportServer>?
    private let registry = AttachedRegistry()

    init(_ servers: SeaweedServers?, importer: any ImportServer.Type, environment: any NodeEnvironment, others: any SourceConnector) {
        self.others = others
        source = servers.map { [loop, registry] in
            let files = FilerImportFiles($0, environment: environment, on: loop)
            let schemas = LoopRegistry(registry, lane: environment.readLane, on: loop)
            return NIOLoopBoundBox.makeBoxSendingValue(importer.init(files, registry: schemas), eventLoop: loop)
        }
    }

    /// The node needs its connector before it has a registry. Call this before the cores start.
    func attach(_ schemas: (any SchemaService)?) { registry.service.withLock { $0 = schemas } }

    func connect(
        to address: SourceAddress, security: SourceSecurity, responseBytesMax: Int, closed: @escaping @Sendable (SourceFailure) -> Void
    ) -> any SourceConnection {
        guard address.importedNamespace != nil else {
            return others.connect(to: address, security: security, responseBytesMax: responseBytesMax, closed: closed)
        }
        let connection = NIOLoopBoundBox<(any ImportSession)?>.makeEmptyBox(valueType: (any ImportSession).self, eventLoop: loop)
        loop.execute { [source] in
            guard let source else {
                return closed(
                    SourceFailure(.unreachable, "to import from SeaweedMQ, set seaweedmq.broker and seaweedmq.filer on every node"))
            }
            connection.value = source.value.connect(to: address, closed: closed)
        }
        return ImportConnectionHandle(connection, on: loop)
    }
}

private final class AttachedRegistry: Sendable {
    /// Nil if no feature provides one.
    let service = Mutex<(any SchemaService)?>(nil)
}

/// Parses schemas on a worker thread, and returns them on the event loop.
private final class LoopRegistry: ImportRegistry {
    private let registry: AttachedRegistry
    private let lane: any Lane
    private let loop: any EventLoop

    init(_ registry: AttachedRegistry, lane: any Lane, on loop: any EventLoop) {
        self.registry = registry
        self.lane = lane
        self.loop = loop
    }

    func schemas(ofTopic topic: String, done: @escaping ImportDone<GatewaySchemas>) {
        guard let service = registry.service.withLock({ $0 }) else {
            return loop.assumeIsolated().execute { done(.success(GatewaySchemas())) }
        }
        let promise = loop.makePromise(of: GatewaySchemas.self)
        promise.futureResult.assumeIsolated().whenComplete { result in
            done(result.mapError { SourceFailure(.unreachable, "the schemas of \(topic) cannot be read: \($0)") })
        }
        service.catchUp { [lane] isCurrent in
            guard isCurrent else { return promise.fail(SourceFailure(.unreachable, "the schema registry is unavailable")) }
            lane.run { promise.completeWith(Result { try service.gatewaySchemas(ofTopic: topic) }) }
        }
    }
}

/// Forwards calls from any thread to the event loop.
private final class ImportConnectionHandle: SourceConnection {
    private let loop: any EventLoop
    private let connection: NIOLoopBoundBox<(any ImportSession)?>

    init(_ connection: NIOLoopBoundBox<(any ImportSession)?>, on loop: any EventLoop) {
        self.connection = connection
        self.loop = loop
    }

    func send(_ frame: ByteBuffer, response: @escaping @Sendable (ByteBuffer) -> Void) {
        loop.execute { [connection] in connection.value?.send(frame, response: response) }
    }

    func close() {
        loop.execute { [connection] in
            connection.value?.close()
            connection.value = nil
        }
    }
}
