import Environment
import Foundation
import NIOCore
import NIOHTTP1
import TestTraits
import Testing

@testable import ObjectStorage

@Suite(.realTime) struct WatchedTransferTests {
    private static let size = 4 << 20

    /// Starts a server on loopback that reads one request at 1 MB/s, and then responds. It hangs once it has read `limit` bytes.
    private func startSlowServer(limit: Int, until ended: DispatchSemaphore) throws -> UInt16 {
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var (address, length, bufferBytes) = (sockaddr_in(), socklen_t(MemoryLayout<sockaddr_in>.size), Int32(128 << 10))
        (address.sin_family, address.sin_addr.s_addr) = (sa_family_t(AF_INET), inet_addr("127.0.0.1"))
        setsockopt(listener, SOL_SOCKET, SO_RCVBUF, &bufferBytes, 4)
        let isListening = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener, $0, length) == 0 && listen(listener, 1) == 0 && getsockname(listener, $0, &length) == 0
            }
        }
        try #require(isListening)
        Thread.detachNewThread {
            let connection = accept(listener, nil, nil)
            var (buffer, total) = ([UInt8](repeating: 0, count: 65536), 0)
            while total < limit, case let count = read(connection, &buffer, 65536), count > 0 {
                total += count
                usleep(UInt32(count))
            }
            let response = "HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n"
            if total >= Self.size { _ = send(connection, response, response.utf8.count, Int32(MSG_NOSIGNAL)) }
            ended.wait()
            close(connection)
            close(listener)
        }
        return UInt16(bigEndian: address.sin_port)
    }

    @Test(arguments: [false, true])
    func anUploadFailsOnlyIfItMakesNoProgress(hangs: Bool) async throws {
        let (transport, ended) = (PooledTransport(), DispatchSemaphore(value: 0))
        let port = try startSlowServer(limit: hangs ? 100_000 : Self.size, until: ended)
        let outcome: String = await withCheckedContinuation { continuation in
            Thread.detachNewThread {
                var request = StoreRequest(method: .PUT, url: "http://127.0.0.1:\(port)/a")
                (request.content, request.stallMax) = (ByteBuffer(repeating: 1, count: Self.size), .seconds(2))
                do { continuation.resume(returning: "status \(try transport.send(request).status)") } catch {
                    continuation.resume(returning: "\(error)")
                }
            }
        }
        ended.signal()
        try await transport.close()
        #expect(outcome.hasSuffix(hangs ? "nothing was sent or received for 2 s" : "status 200"))
    }
}
