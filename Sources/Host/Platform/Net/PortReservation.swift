import Glibc
import NIOCore
import NIOPosix

/// A port that the system has chosen, and gives to no other program until this object is released.
///
/// A node must know its ports before it registers them, but accepts clients only later. The reserving socket does not listen, so a listener
/// with `SO_REUSEADDR` can bind the same port.
package final class PortReservation: Sendable {
    package let port: UInt16
    private let descriptor: Int32

    /// - Parameter option: the option of `martlet serve` that sets this address, for the error message.
    package init(host: String, option: String) throws(ListenError) {
        let reserved: (descriptor: Int32, port: UInt16)
        do {
            reserved = try Self.reserve(try SocketAddress.listening(on: host, port: 0))
        } catch {
            throw ListenError(host: host, port: 0, cause: error, option: option)
        }
        descriptor = reserved.descriptor
        port = reserved.port
    }

    deinit { close(descriptor) }

    private static func reserve(_ address: SocketAddress) throws -> (descriptor: Int32, port: UInt16) {
        let descriptor = socket(address.protocol.rawValue, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw IOError(errnoCode: errno, reason: "socket") }
        var isOn: Int32 = 1
        // An IPv4 address fits too, and has its port in the same place.
        var bound = sockaddr_in6()
        var length = socklen_t(MemoryLayout<sockaddr_in6>.size)
        var status = setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size))
        if status == 0, address.protocol == .inet6 { status = SocketAddress.allowIPv4(on: descriptor) }
        if status == 0 { status = address.withSockAddr { bind(descriptor, $0, socklen_t($1)) } }
        if status == 0 {
            status = withUnsafeMutablePointer(to: &bound) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(descriptor, $0, &length) }
            }
        }
        guard status == 0 else {
            let error = IOError(errnoCode: errno, reason: "bind")
            close(descriptor)
            throw error
        }
        return (descriptor, UInt16(bigEndian: bound.sin6_port))
    }
}
