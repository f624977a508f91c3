import Authentication
import ClusterMetadata

extension FirstUser {
    private static let nameBytesMax = 1024
    /// As for other users and for unknown ones, so that the salt does not reveal the name.
    private static let saltBytes = 24

    /// Reads `first-user.name` and the password file. Only the salted credentials are kept.
    /// - Returns: nil if neither setting is given.
    static func read(_ given: [Setting]) throws(ConfigurationError) -> FirstUser? {
        let name = given.first { $0.key == OwnKey.firstUserName.rawValue }
        let file = given.first { $0.key == OwnKey.firstUserPasswordFile.rawValue }
        guard let name, let file else {
            guard let alone = name ?? file else { return nil }
            let missing: OwnKey = name == nil ? .firstUserName : .firstUserPasswordFile
            throw ConfigurationError(alone, "\(alone.key) needs \(missing.rawValue)")
        }
        guard (1...nameBytesMax).contains(name.value.utf8.count), !name.value.hasPrefix("User:") else {
            throw ConfigurationError(name, allowed: OwnKey.firstUserName.allowed)
        }
        let password: String
        do {
            password = try PasswordText.read(file.value)
        } catch {
            throw ConfigurationError(file, "\(file.key): \(error)")
        }
        return salted(name: name.value, password: password)
    }

    static func salted(name: String, password: String) -> FirstUser {
        let iterations = ScramCredential.iterationsAllowed.lowerBound
        var credentials: [ScramMechanism: ScramCredential] = [:]
        for mechanism in ScramMechanism.allCases {
            let salt = (0..<saltBytes).map { _ in UInt8.random(in: 0...255) }
            credentials[mechanism] = ScramCredential(
                mechanism, saltedPassword: mechanism.salted(password, salt: salt, iterations: iterations), salt: salt,
                iterations: iterations)
        }
        return FirstUser(name: name, credentials: credentials)
    }
}
