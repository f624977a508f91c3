import NIOCore

/// Lets concurrent callers share one request. All partitions of a topic need the same lookup, whose response grows with their number.
/// Confined to one event loop.
final class SharedRequests<Key: Hashable, Value> {
    private var running: [Key: EventLoopFuture<Value>] = [:]

    func result(for key: Key, start: () -> EventLoopFuture<Value>) -> EventLoopFuture<Value> {
        if let result = running[key] { return result }
        let result = start()
        running[key] = result
        result.assumeIsolated().whenComplete { _ in self.running[key] = nil }
        return result
    }
}
