public import Gateway
public import NIOCore

/// The security layer (TLS) between an accepted socket and its connection.
public protocol ConnectionSecurity: Sendable {
    /// Adds its handlers, which read and write `ByteBuffer`s, to a newly accepted channel. Called on the channel's loop.
    /// - Parameter secured: call it on the loop once the peer's identity is known. It appends the connection's handlers to the pipeline.
    func secure(_ channel: any Channel, secured: @escaping (Principal) throws -> Void) throws
}
