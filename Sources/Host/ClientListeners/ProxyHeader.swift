import Authorization
import CChecksums
import NIOCore

/// The header with which a proxy begins a connection, to pass on the client's address. See HAProxy's `proxy-protocol.txt`, section 2.
struct ProxyHeader: Equatable {
    struct Client: Equatable {
        var address: IPAddress
        var port: UInt16
    }

    struct Problem: Error, Equatable, CustomStringConvertible {
        let description: String

        init(_ description: String) { self.description = description }

        // [proxy_header_missing] A listener in `proxy.protocol.listeners` got a connection without the header. Remedy: Turn the header on
        // in the load balancer, and connect through it.
        static let missing = Problem(
            "it did not begin with a PROXY protocol header: connect through the proxy, and turn the header on there (send-proxy-v2) "
                + "[proxy_header_missing]")

        static func invalid(_ version: Int, _ cause: String) -> Problem {
            Problem("its PROXY protocol v\(version) header is invalid: \(cause)")
        }
    }

    /// Nil if the socket's own address applies: for the proxy's health checks (LOCAL), and for clients that do not use TCP (UNKNOWN).
    var client: Client?
    /// The header's bytes. The client's own bytes follow.
    var length: Int

    private static let textSignature = Array("PROXY ".utf8)
    private static let binarySignature = Array("\r\n\r\n\0\r\nQUIT\n".utf8)

    /// Reads a header of either version from the first bytes of a connection.
    /// - Returns: nil until the header is complete.
    static func read(_ bytes: ByteBuffer, bytesMax: Int) throws(Problem) -> ProxyHeader? {
        func mayBegin(with signature: [UInt8]) -> Bool { zip(bytes.readableBytesView, signature).allSatisfy { $0 == $1 } }
        if mayBegin(with: textSignature) { return try readText(bytes.slice()) }
        if mayBegin(with: binarySignature) { return try readBinary(bytes.slice(), bytesMax: bytesMax) }
        throw .missing
    }

    // MARK: Version 1

    /// The longest line, with its CRLF.
    private static let lineBytesMax = 107

    private static func readText(_ bytes: ByteBuffer) throws(Problem) -> ProxyHeader? {
        let start = Array(bytes.readableBytesView.prefix(lineBytesMax))
        guard let end = start.indices.dropLast().first(where: { start[$0] == 0x0D && start[$0 + 1] == 0x0A }) else {
            if start.count == lineBytesMax { throw .invalid(1, "it has no CRLF within \(lineBytesMax) bytes") }
            return nil
        }
        let line = start[textSignature.count..<end]
        if line.starts(with: "UNKNOWN".utf8) { return ProxyHeader(client: nil, length: end + 2) }
        let malformed = Problem.invalid(1, "expected TCP4 or TCP6, two addresses of that family and two ports")
        guard line.allSatisfy({ $0 >= 0x20 && $0 < 0x7F }) else { throw malformed }
        let words = line.split(separator: 0x20, omittingEmptySubsequences: false).map { String(decoding: $0, as: UTF8.self) }
        guard words.count == 5, words[0] == "TCP4" || words[0] == "TCP6" else { throw malformed }
        let isIPv6 = words[0] == "TCP6"
        func address(_ word: String) -> IPAddress? { word.contains(":") == isIPv6 ? IPAddress(word) : nil }
        // Signs and leading zeroes are not allowed.
        func port(_ word: String) -> UInt16? { UInt16(word).flatMap { String($0) == word ? $0 : nil } }
        guard let source = address(words[1]), address(words[2]) != nil, let sourcePort = port(words[3]), port(words[4]) != nil else {
            throw malformed
        }
        return ProxyHeader(client: Client(address: source, port: sourcePort), length: end + 2)
    }

    // MARK: Version 2

    /// The signature, the command, the transport and the length of the rest.
    private static let fixedBytes = 16
    private static let localCommand: UInt8 = 0x20
    private static let proxyCommand: UInt8 = 0x21
    private static let tcpOverIPv4: UInt8 = 0x11
    private static let tcpOverIPv6: UInt8 = 0x21
    private static let checksumType: UInt8 = 0x03

    private static func readBinary(_ bytes: ByteBuffer, bytesMax: Int) throws(Problem) -> ProxyHeader? {
        guard let command = bytes.getInteger(at: 12, as: UInt8.self), let transport = bytes.getInteger(at: 13, as: UInt8.self),
            let rest = bytes.getInteger(at: 14, as: UInt16.self)
        else { return nil }
        guard command == localCommand || command == proxyCommand else { throw .invalid(2, "unknown version or command \(command)") }
        let length = fixedBytes + Int(rest)
        guard length <= bytesMax else {
            throw .invalid(2, "its \(length) bytes exceed limits.connections.proxy-header-bytes-max (\(bytesMax))")
        }
        guard var header = bytes.getSlice(at: 0, length: length) else { return nil }
        if command == localCommand { return ProxyHeader(client: nil, length: length) }
        guard transport >> 4 <= 3, transport & 0x0F <= 2 else { throw .invalid(2, "unknown address family or transport \(transport)") }
        guard transport == tcpOverIPv4 || transport == tcpOverIPv6 else { return ProxyHeader(client: nil, length: length) }
        let addressBytes = transport == tcpOverIPv4 ? 4 : 16
        header.moveReaderIndex(to: fixedBytes)
        guard let source = header.readBytes(length: addressBytes), let address = IPAddress(bytes: source),
            header.readSlice(length: addressBytes) != nil, let port = header.readInteger(as: UInt16.self),
            header.readInteger(as: UInt16.self) != nil
        else { throw .invalid(2, "it is too short for its addresses") }
        try checkExtensions(header)
        return ProxyHeader(client: Client(address: address, port: port), length: length)
    }

    /// Verifies the checksum, if there is one, and skips all other extensions (TLVs). What a proxy says about TLS authenticates nobody.
    /// - Parameter header: the whole header, read up to its first extension.
    private static func checkExtensions(_ header: ByteBuffer) throws(Problem) {
        var rest = header
        var isVerified = false
        while let type = rest.readInteger(as: UInt8.self) {
            guard let count = rest.readInteger(as: UInt16.self), var value = rest.readSlice(length: Int(count)) else {
                throw .invalid(2, "an extension is longer than the header")
            }
            guard type == checksumType else { continue }
            guard count == 4, !isVerified else { throw .invalid(2, "it has a malformed or second checksum") }
            // The checksum covers the whole header, with zeroes in its own place.
            var covered = header
            covered.moveReaderIndex(to: 0)
            covered.setInteger(UInt32(0), at: rest.readerIndex - 4)
            let expected = covered.withUnsafeReadableBytes { martlet_crc32c(0, $0.baseAddress, $0.count) }
            guard value.readInteger(as: UInt32.self) == expected else { throw .invalid(2, "its checksum does not match") }
            isVerified = true
        }
    }
}
