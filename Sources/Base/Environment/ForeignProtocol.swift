/// A protocol that is often sent to a listener that does not expect it, recognized by the first four bytes of a connection.
package enum ForeignProtocol: Hashable, Sendable {
    case tls
    case http
    /// HAProxy's PROXY protocol, with which a load balancer passes on the client's address.
    case proxy(version: Int)

    /// - Parameter firstBytes: in network byte order.
    package init?(firstBytes: UInt32) {
        switch firstBytes {
        case 0x1603_0000...0x1603_FFFF: self = .tls
        case 0x4745_5420, 0x504F_5354, 0x4845_4144, 0x5055_5420, 0x5052_4920: self = .http  // "GET ", "POST", "HEAD", "PUT ", "PRI "
        case 0x5052_4F58: self = .proxy(version: 1)  // "PROX"
        case 0x0D0A_0D0A: self = .proxy(version: 2)
        default: return nil
        }
    }

    /// What to log about a PROXY protocol header on a listener that does not expect one.
    package static func unexpectedProxyHeader(version: Int) -> String {
        // [proxy_header_unexpected] A load balancer sends the PROXY protocol to a listener that does not expect it. Remedy: Add the
        // listener to `proxy.protocol.listeners`, or turn the header off.
        "it sent a PROXY protocol v\(version) header, which this listener does not expect: "
            + "add the listener to proxy.protocol.listeners, or turn the header off in the load balancer [proxy_header_unexpected]"
    }
}
