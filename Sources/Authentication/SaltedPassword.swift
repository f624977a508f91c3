import Synchronization

/// Remembers what a password was salted to last, for all connections of one client: it takes milliseconds of a core, and a server asks for the same each time
/// until the password changes (RFC 5802, section 5.1).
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

    /// Connections that log in at once wait for the first of them.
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
