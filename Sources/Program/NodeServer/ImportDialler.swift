import Environment
import NIOCore
import NIOPosix
import SeaweedMQ

/// Connects the links that import from SeaweedMQ to the node's `ImportServer`, and passes all others on.
final class ImportDialler: SourceConnector {
    private let others: any SourceConnector
    private let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
    /// Nil if the node has no filer.
    private let source: NIOLoopBoundBox<any ImportServer>?

    init(_ servers: SeaweedServers?, importer: any ImportServer.Type, environment: any NodeEnvironment, others: any SourceConnector) {
        self.others = others
        source = servers.map { [loop] in
            NIOLoopBoundBox.makeBoxSendingValue(importer.init(FilerImportFiles($0, environment: environment, on: loop)), eventLoop: loop)
        }
    }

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
