public import Environment

/// Matches results from other cores or worker threads to their callbacks. Each request gets a number, which comes back with the result.
/// Confined to its core.
///
/// Inlinable for the same reason as ``Inbox``.
public struct Tickets {
    @usableFromInline var open: [UInt64: (any Sendable) -> Void] = [:]
    @usableFromInline var next: UInt64 = 1

    @inlinable public init() {}

    @inlinable public var count: Int { open.count }

    @inlinable
    public mutating func issue<Value: Sendable>(_ receive: @escaping (Value) -> Void) -> UInt64 {
        defer { next += 1 }
        open[next] = { response in
            guard let response = response as? Value else { violated("a result must have the requested type") }
            receive(response)
        }
        return next
    }

    /// Removes and returns the callback. Nil if the ticket was already redeemed.
    @inlinable
    public mutating func redeem(_ ticket: UInt64) -> ((any Sendable) -> Void)? { open.removeValue(forKey: ticket) }
}
