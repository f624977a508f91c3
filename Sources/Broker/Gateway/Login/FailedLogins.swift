import Environment
import KafkaProtocol
import Synchronization

/// Keeps failed authentications from flooding the log. Shared by all cores of a node.
///
/// The first failure opens a window of one minute. Within it, each different failure from an address is logged once. The others are
/// counted, and the counts are logged when the window ends.
final class FailedLogins: Sendable {
    static let window: Duration = .seconds(60)
    /// Addresses that are tracked in one window. Failures from further ones share one count.
    static let addressesMax = 100
    /// Different failures that are logged for one address in one window. Further ones are only counted.
    static let causesMax = 10

    private struct Address {
        var logged: Set<Name> = []
        var omitted = 0
    }

    private struct Window {
        var addresses: [String: Address] = [:]
        var omittedOfOthers = 0
    }

    private let current = Mutex(Window())

    /// - Returns: whether to log this failure, and whether it opens a window. The caller must then call ``endWindow()`` after ``window``.
    func note(_ cause: String, from address: String) -> (isLogged: Bool, opensWindow: Bool) {
        current.withLock { current in
            let opensWindow = current.addresses.isEmpty
            guard current.addresses[address] != nil || current.addresses.count < Self.addressesMax else {
                current.omittedOfOthers += 1
                return (false, opensWindow)
            }
            var known = current.addresses[address] ?? Address()
            let isLogged = known.logged.count < Self.causesMax && known.logged.insert(Name(cause)).inserted
            if !isLogged { known.omitted += 1 }
            current.addresses[address] = known
            return (isLogged, opensWindow)
        }
    }

    /// Forgets all failures.
    /// - Returns: the log lines with the counts of those that were not logged.
    func endWindow() -> [String] {
        let ended = current.withLock { current in
            defer { current = Window() }
            return current
        }
        let counts =
            ended.addresses.sorted { $0.key < $1.key }.map { ($0.key, $0.value.omitted) } + [("other addresses", ended.omittedOfOthers)]
        return counts.filter { $0.1 > 0 }.map { source, count in
            "\(count) more failed authentication\(count == 1 ? "" : "s") from \(source) in the last minute"
        }
    }
}
