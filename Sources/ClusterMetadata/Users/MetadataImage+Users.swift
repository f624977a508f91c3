import Authentication
import KafkaProtocol
import Replication

/// A change to what a user logs in with.
public struct CredentialChange: Sendable {
    public var user: String
    /// As the request numbers it.
    public var mechanism: Int8
    /// nil: the user's credential is deleted.
    public var credential: NewCredential?

    public init(user: String, mechanism: Int8, credential: NewCredential? = nil) {
        self.user = user
        self.mechanism = mechanism
        self.credential = credential
    }
}

/// A password as it comes from whoever sets it: salted there, so that nobody else learns it.
public struct NewCredential: Sendable {
    public var salt: [UInt8]
    public var saltedPassword: [UInt8]
    public var iterations: Int32

    public init(salt: [UInt8], saltedPassword: [UInt8], iterations: Int32) {
        self.salt = salt
        self.saltedPassword = saltedPassword
        self.iterations = iterations
    }
}

extension MetadataImage {
    /// Users that a cluster may have.
    public static let usersMax = 100_000
    /// Bytes of a user's name, and of a salt.
    private static let partBytesMax = 1024

    /// Decides on changes to users' credentials, each user by itself. As in Kafka, a request changes one credential of a user at most.
    /// - Returns: for each user, in order of first mention, why the change was refused; nil if it was not.
    public func alterCredentials(_ changes: [CredentialChange]) -> MetadataDecision<[(user: String, refusal: OperationError?)]> {
        var counts = NameTable<Int>()
        for change in changes { counts[change.user, default: 0] += 1 }
        let first = changes.compactMap { change -> (change: CredentialChange, count: Int)? in
            defer { counts[change.user] = nil }
            return counts[change.user].map { (change, $0) }
        }
        let decision = decide(first) { (image, item) throws(OperationError) in
            guard item.count == 1 else {
                throw OperationError(.repeatedUser, "A user credential cannot be altered twice in the same request")
            }
            return try image.command(for: item.change)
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
        try require(FeatureLevel.users, toStore: "passwords")
        return .setCredential(
            user: change.user, mechanism,
            ScramCredential(mechanism, saltedPassword: new.saltedPassword, salt: new.salt, iterations: new.iterations))
    }

    private func problem(of new: NewCredential, for user: String) -> String? {
        let allowed = ScramCredential.iterationsAllowed
        if new.iterations < allowed.lowerBound { return "Too few iterations" }
        if new.iterations > allowed.upperBound { return "Too many iterations" }
        if new.saltedPassword.isEmpty { return "The salted password is empty" }
        if max(user.utf8.count, new.salt.count, new.saltedPassword.count) > Self.partBytesMax {
            return "name, salt and salted password may have at most \(Self.partBytesMax) bytes each"
        }
        return users.count < Self.usersMax || users[user] != nil ? nil : "the limit of \(Self.usersMax) users is reached"
    }
}
