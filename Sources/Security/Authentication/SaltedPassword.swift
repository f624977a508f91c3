import Synchronization

/// Caches the last salted password for all connections of one client. Salting takes milliseconds of CPU time, and a server sends the same
/// salt until the password changes (RFC 5802, section 5.1).
public final class SaltedPassword: Sendable {
    private struct Made {
        var mechanism: ScramMechanism
        var password: String
        var salt: [UInt8]
        var iterations: Int32
        var salted: [UInt8]
    }

    private let last = Mutex<Made?>(nil)

    public init() {}

    /// Connections that authenticate at the same time wait for the first one's result.
    func salted(_ mechanism: ScramMechanism, _ password: String, salt: [UInt8], iterations: Int32) -> [UInt8] {
        last.withLock { last in
            if let made = last, made.mechanism == mechanism, made.password.isSameText(as: password), made.salt == salt,
                made.iterations == iterations
            {
                return made.salted
            }
            let salted = mechanism.salted(password, salt: salt, iterations: iterations)
            last = Made(mechanism: mechanism, password: password, salt: salt, iterations: iterations, salted: salted)
            return salted
        }
    }
}
