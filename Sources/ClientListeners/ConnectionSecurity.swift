public import Gateway
public import NIOCore

/// What stands between an accepted socket and its connection: TLS.
public protocol ConnectionSecurity: Sendable {
    /// Adds its handlers to a channel just accepted; on its loop. They take and give `ByteBuffer`s.
    /// - Parameter secured: called on the loop once the peer has shown who it is: adds the handlers of the connection, behind all others.
    func secure(_ channel: any Channel, secured: @escaping (Principal) throws -> Void) throws
}
