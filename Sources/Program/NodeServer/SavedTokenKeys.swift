import Environment

/// The last keys of one OAuth provider, in the data directory. With them, a node that restarts while the provider is down serves the same
/// clients as the nodes that kept running. The keys are public.
struct SavedTokenKeys: Sendable {
    /// The provider may have withdrawn older keys.
    private static let ageMax: Duration = .seconds(86_400)
    private static let bytesMax = 4 << 20

    private let address: String
    private let environment: any NodeEnvironment
    private let watch: JobWatch
    /// Text: the provider's address, the time in milliseconds since the epoch, and from the third line on the provider's response.
    private let path: String

    /// - Parameter number: distinguishes the providers of a node.
    init(of address: String, number: Int, _ environment: any NodeEnvironment) {
        self.address = address
        self.environment = environment
        watch = environment.watchStateFile()
        path = "token-keys-\(number)"
    }

    /// Blocks.
    /// - Returns: nil if there are no recent keys of this provider.
    func load() -> String? {
        do throws(DiskError) {
            guard try environment.disk.exists(path), let bytes = try environment.disk.contents(path, max: Self.bytesMax) else { return nil }
            let lines = bytes.split(separator: UInt8(ascii: "\n"), maxSplits: 2).map { String(decoding: $0, as: UTF8.self) }
            guard lines.count == 3, lines[0] == address, let savedAt = Int64(lines[1]),
                abs(Duration.milliseconds(savedAt).milliseconds - environment.clock.wallTime.milliseconds) < Self.ageMax.milliseconds
            else { return nil }
            return lines[2]
        } catch {
            environment.log(.warning, "cannot read the saved token signing keys: \(error)")
            return nil
        }
    }

    /// Writes in the background. The next refresh repeats a write that fails.
    func save(_ keys: String) {
        let subject = JobSubject.named("the token signing keys of \(address)")
        let text = "\(address)\n\(environment.clock.wallTime.milliseconds)\n\(keys)"
        environment.backgroundLane.run { [self] in
            do throws(DiskError) {
                try environment.disk.replace(path, with: Array(text.utf8))
                watch.noteSuccess(of: subject)
            } catch {
                watch.noteOutcome(of: subject, diskError: error)
            }
        }
    }
}
