import GroupCoordinator
import KafkaProtocol
import NIOCore

/// Caches a connection's client id. Clients send the same id in every request, so later requests only need a byte comparison.
struct KnownClientID {
    /// A request header whose client id is the known one.
    struct Header {
        var apiKey: Int16
        var version: Int16
        var correlationID: Int32
        /// Bytes of the header, tagged section included.
        var byteCount: Int
    }

    /// API key, version and correlation id.
    private static let fixedBytes = 8

    private(set) var clientID: String?
    /// The encoded client id, with its length prefix. Empty before the first request.
    private var bytes: [UInt8] = []
    /// Nil until they are needed, and after the client id or the software has changed.
    var traits: ClientTraits?

    mutating func remember(_ clientID: String?, from frame: ByteBuffer) {
        // The text is longer than its bytes if they are not UTF-8.
        let start = frame.readerIndex + Self.fixedBytes
        guard let length: Int16 = frame.getInteger(at: start), let slice = frame.getBytes(at: start, length: 2 + max(0, Int(length))) else {
            return
        }
        self.clientID = clientID
        bytes = slice
        traits = nil
    }

    /// Parses a header that has the known client id and no tagged fields. Nil means that the full parser must read it.
    func header(of frame: ByteBuffer) -> Header? {
        guard !bytes.isEmpty else { return nil }
        return frame.withUnsafeReadableBytes { memory in
            var byteCount = Self.fixedBytes + bytes.count
            guard memory.count >= byteCount else { return nil }
            guard UnsafeRawBufferPointer(rebasing: memory[Self.fixedBytes..<byteCount]).elementsEqual(bytes) else { return nil }
            let key = Int16(bigEndian: memory.loadUnaligned(fromByteOffset: 0, as: Int16.self))
            let version = Int16(bigEndian: memory.loadUnaligned(fromByteOffset: 2, as: Int16.self))
            guard let apiKey = ApiKey(rawValue: key) else { return nil }
            if apiKey.requestHeaderVersion(version) >= 2 {
                // A tagged section that is not empty is left to the full parser.
                guard memory.count > byteCount, memory[byteCount] == 0 else { return nil }
                byteCount += 1
            }
            let correlationID = Int32(bigEndian: memory.loadUnaligned(fromByteOffset: 4, as: Int32.self))
            return Header(apiKey: key, version: version, correlationID: correlationID, byteCount: byteCount)
        }
    }
}

/// The name and version of a client library, from ApiVersions v3 or later (KIP-511).
package struct ClientSoftware: Hashable, Sendable, CustomStringConvertible {
    package var name: String
    package var version: String

    package init(name: String, version: String) {
        self.name = name
        self.version = version
    }

    package var description: String { "\(name) \(version)" }
}
