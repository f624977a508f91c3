import Authentication
import Environment
import KafkaProtocol

/// A change to a user's SCRAM credential.
package struct CredentialChange: Sendable {
    package var user: String
    /// The raw value from the request.
    package var mechanism: Int8
    /// nil: the user's credential is deleted.
    package var credential: NewCredential?

    package init(user: String, mechanism: Int8, credential: NewCredential? = nil) {
        self.user = user
        self.mechanism = mechanism
        self.credential = credential
    }
}

/// A password as the client sends it. The client has salted it, so the node never learns the password itself.
package struct NewCredential: Sendable {
    package var salt: [UInt8]
    package var saltedPassword: [UInt8]
    package var iterations: Int32
    /// Replaces the salted password for a user that is restored from tiered storage, which holds only the keys derived from it.
    package var keys: (stored: [UInt8], server: [UInt8])?

    package init(salt: [UInt8], saltedPassword: [UInt8], iterations: Int32, keys: (stored: [UInt8], server: [UInt8])? = nil) {
        self.keys = keys
        self.salt = salt
        self.saltedPassword = saltedPassword
        self.iterations = iterations
    }

    fileprivate func credential(for mechanism: ScramMechanism) throws(OperationError) -> ScramCredential {
        guard let keys else { return ScramCredential(mechanism, saltedPassword: saltedPassword, salt: salt, iterations: iterations) }
        guard keys.stored.count == mechanism.hashBytes, keys.server.count == mechanism.hashBytes else {
            throw OperationError(.unacceptableCredential, "The keys of \(mechanism.name) must have \(mechanism.hashBytes) bytes each")
        }
        return ScramCredential(salt: salt, iterations: iterations, storedKey: keys.stored, serverKey: keys.server)
    }
}

extension MetadataImage {
    /// The maximum number of SCRAM users in a cluster.
    package static let usersMax = 100_000
    /// The maximum bytes of a user name, a salt and a salted password, each.
    private static let partBytesMax = 1024

    /// Decides changes to credentials. Each user succeeds or fails independently. As in Kafka, a request may change at most one credential
    /// of a user.
    /// - Returns: an error or nil for each user, in order of first appearance.
    package func alterCredentials(_ changes: [CredentialChange]) -> MetadataDecision<[(user: String, refusal: OperationError?)]> {
        var counts = NameTable<Int>()
        for change in changes { counts[change.user, default: 0] += 1 }
        let first = changes.compactMap { change -> (change: CredentialChange, count: Int)? in
            defer { counts[change.user] = nil }
            return counts[change.user].map { (change, $0) }
        }
        let decision = decide(first) { (image, item) throws(OperationError) in
            // As in Kafka, an invalid first change is reported before a repetition.
            let command = try image.command(for: item.change)
            guard item.count == 1 else {
                throw OperationError(.repeatedUser, "A user credential cannot be altered twice in the same request")
            }
            return command
        }
        return MetadataDecision(decision.commands, zip(first, decision.value).map { ($0.change.user, $1) })
    }

    private func command(for change: CredentialChange) throws(OperationError) -> MetadataCommand {
        guard !change.user.isEmpty else { throw OperationError(.unacceptableCredential, "Username must not be empty") }
        guard let mechanism = UInt8(exactly: change.mechanism).flatMap(ScramMechanism.init(rawValue:)) else {
            throw OperationError(.unknownMechanism, "Unknown SCRAM mechanism")
        }
        guard let new = change.credential else {
            guard users[change.user]?[mechanism] != nil else {
                throw OperationError(.unknownUser, "Attempt to delete a user credential that does not exist")
            }
            return .setCredential(user: change.user, mechanism, nil)
        }
        if let problem = problem(of: new, for: change.user) { throw OperationError(.unacceptableCredential, problem) }
        return .setCredential(user: change.user, mechanism, try new.credential(for: mechanism))
    }

    private func problem(of new: NewCredential, for user: String) -> String? {
        let allowed = ScramCredential.iterationsAllowed
        if new.iterations < allowed.lowerBound { return "Too few iterations" }
        if new.iterations > allowed.upperBound { return "Too many iterations" }
        if new.saltedPassword.isEmpty, new.keys == nil { return "The salted password is empty" }
        if max(user.utf8.count, new.salt.count, new.saltedPassword.count) > Self.partBytesMax {
            return "name, salt and salted password may have at most \(Self.partBytesMax) bytes each"
        }
        return users.count < Self.usersMax || users[user] != nil ? nil : "the limit of \(Self.usersMax) users is reached"
    }
}
