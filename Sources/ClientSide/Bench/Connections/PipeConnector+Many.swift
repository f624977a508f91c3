import KafkaClient
import NIOCore
import NIOPosix

extension PipeConnector {
    /// Opens many connections, spread over the event loops of a group, with at most 200 attempts at a time.
    ///
    /// - Returns: each connection with its event loop, in the order of the addresses.
    static func connect(
        to addresses: [BrokerAddress], on group: MultiThreadedEventLoopGroup, options: ClientOptions
    ) async throws -> [(loop: any EventLoop, pipe: NIOLoopBound<RequestPipe>)] {
        var pipes: [(loop: any EventLoop, pipe: NIOLoopBound<RequestPipe>)] = []
        for start in stride(from: 0, to: addresses.count, by: 200) {
            let opening = addresses[start..<min(addresses.count, start + 200)].map { address in
                let loop = group.next()
                return (loop, connect(to: address, on: loop, options: options))
            }
            for (loop, pipe) in opening { pipes.append((loop, try await pipe.get())) }
        }
        return pipes
    }
}
