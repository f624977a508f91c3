package import Environment

/// Allows one log line per key in 10 minutes. While it holds `keysMax` keys, it allows no line for a new key.
package struct RecentlyLogged<Key: Hashable & Sendable>: Sendable {
    private let interval = Duration.seconds(600)
    private let keysMax: Int
    private var keys: Set<Key> = []
    /// The oldest first.
    private var lines: [(key: Key, at: Instant)] = []

    package init(keysMax: Int = 256) { self.keysMax = keysMax }

    /// Whether to log a line for the key now.
    package mutating func allows(_ key: Key, at now: Instant) -> Bool {
        while let oldest = lines.first, now - oldest.at >= interval { keys.remove(lines.removeFirst().key) }
        guard keys.count < keysMax, keys.insert(key).inserted else { return false }
        lines.append((key, now))
        return true
    }
}
