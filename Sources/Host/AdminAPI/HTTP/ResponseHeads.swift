import Environment
import Glibc
import NIOCore
import NIOHTTP1

/// Encodes the heads of a connection's responses of known length. Most differ from the previous one only in that length.
struct ResponseHeads {
    private struct Start {
        var version: HTTPVersion
        var status: HTTPResponseStatus
        var headers: HTTPHeaders
        var time: time_t
        var bytes: ByteBuffer

        func fits(_ response: AdminResponse, version: HTTPVersion, at time: time_t) -> Bool {
            // The `==` of headers sorts them first.
            self.time == time && self.version == version && status.code == response.status.code
                && headers.elementsEqual(response.headers) { $0.name == $1.name && $0.value == $1.value }
        }
    }

    private var last: Start?

    /// - Parameter room: the bytes that the caller will append.
    mutating func encode(_ response: AdminResponse, version: HTTPVersion, isLast: Bool, room: Int, at time: time_t) -> ByteBuffer {
        let start = start(of: response, version: version, at: time)
        var head = ByteBufferAllocator().buffer(capacity: start.readableBytes + 64 + room)
        head.writeImmutableBuffer(start)
        if response.status.mayHaveResponseBody {
            head.writeStaticString("\r\nContent-Length: ")
            head.writeString(String(response.body.readableBytes))
        }
        head.writeStaticString(isLast ? "\r\nConnection: close\r\n\r\n" : "\r\nConnection: keep-alive\r\n\r\n")
        return head
    }

    private mutating func start(of response: AdminResponse, version: HTTPVersion, at time: time_t) -> ByteBuffer {
        if let last, last.fits(response, version: version, at: time) { return last.bytes }
        var bytes = ByteBuffer(string: "\(version) \(response.status.code) \(response.status.reasonPhrase)\r\n")
        for (name, value) in response.headers { bytes.writeString("\(name): \(value)\r\n") }
        bytes.writeString("Date: \(Self.date(time))")
        last = Start(version: version, status: response.status, headers: response.headers, time: time, bytes: bytes)
        return bytes
    }

    /// A time in HTTP's date format (RFC 9110, 5.6.7).
    static func date(_ time: time_t) -> String { WallTime(milliseconds: Int64(time) * 1000).text("%a, %d %b %Y %T GMT") }
}
