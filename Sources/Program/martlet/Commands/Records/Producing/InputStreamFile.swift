import Browsing
import Glibc
import KafkaClient
import NIOCore

/// A file or a pipe that `produce` reads.
struct InputStreamFile {
    static let standardInput = InputStreamFile(descriptor: STDIN_FILENO, name: "standard input")

    private static let readBytes = 256 << 10

    private let descriptor: Int32
    private let name: String

    /// - Throws: if the file cannot be read. It does not open the file, because that would end the writer of a named pipe.
    static func check(_ path: String) throws {
        if path != "-", access(path, R_OK) != 0 { throw failure(path) }
    }

    /// All bytes of a file, or of standard input for `-`.
    static func contents(of path: String) throws -> ByteBuffer {
        let file = path == "-" ? standardInput : InputStreamFile(descriptor: open(path, O_RDONLY), name: path)
        guard file.descriptor >= 0 else { throw failure(path) }
        defer { if path != "-" { close(file.descriptor) } }
        var contents = ByteBuffer()
        while contents.writeBytes(try file.read()) > 0 {
            guard contents.readableBytes <= LineSplitter.recordBytesMax else {
                throw KafkaClientError.invalid(
                    "\(file.name) is too large for a record: it has more than \(LineSplitter.recordBytesMax) bytes")
            }
        }
        return contents
    }

    /// Waits for bytes, and returns those that are available, so that typing and `tail -f` work. Empty at the end of the input.
    func read() throws -> [UInt8] {
        try [UInt8](unsafeUninitializedCapacity: Self.readBytes) { buffer, count in
            var length: Int
            repeat { length = Glibc.read(descriptor, buffer.baseAddress, Self.readBytes) } while length < 0 && errno == EINTR
            guard length >= 0 else { throw Self.failure(name) }
            count = length
        }
    }

    private static func failure(_ name: String) -> KafkaClientError {
        let reason = String(cString: strerror(errno))
        return .invalid("cannot read \(name): \(reason)")
    }
}
