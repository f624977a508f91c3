public import Authentication
public import Environment
public import KafkaProtocol
import Replication

/// A name and password that somebody gives to programs for a while, so that they need not know his own (KIP-48).
public struct DelegationToken: Sendable {
    public var id: String
    /// As whom its bearer logs in (`User:alice`).
    public var owner: Name
    /// Who made it.
    public var requester: Name
    /// Who else may prolong and end it.
    public var renewers: [Name]
    public var issued: WallTime
    /// When it ends if nobody prolongs it.
    public var expires: WallTime
    /// When it ends whatever anybody does.
    public var expiresAtLatest: WallTime
    /// See ``TokenSecret/fingerprint(of:)``.
    public var fingerprint: [UInt8]
    public var credentials: [ScramMechanism: ScramCredential]

    public init(
        id: String, owner: Name, requester: Name, renewers: [Name], issued: WallTime, expires: WallTime, expiresAtLatest: WallTime,
        fingerprint: [UInt8], credentials: [ScramMechanism: ScramCredential]
    ) {
        (self.id, self.owner, self.requester, self.renewers) = (id, owner, requester, renewers)
        (self.issued, self.expires, self.expiresAtLatest) = (issued, expires, expiresAtLatest)
        (self.fingerprint, self.credentials) = (fingerprint, credentials)
    }

    public func concerns(_ principal: Name) -> Bool { principal == owner || principal == requester || renewers.contains(principal) }
}

extension MetadataImage {
    /// Tokens that a cluster may have. Few enough to be looked through. Requesters divide them by `FairShare`.
    public static let tokensMax = 10_000
    /// Bytes of the names in a token.
    private static let tokenNamesBytesMax = 4096
    private static let tokenRenewersMax = 100

    /// Decides on a new token. Those that have expired go.
    /// - Returns: why it was refused; nil if it was not.
    public func createToken(_ token: DelegationToken) -> MetadataDecision<OperationError?> {
        do throws(OperationError) {
            try require(FeatureLevel.tokens, toStore: "tokens")
            guard token.renewers.count <= Self.tokenRenewersMax else {
                throw OperationError(.limitExceeded, "a delegation token may have at most \(Self.tokenRenewersMax) renewers")
            }
            let names = [token.owner, token.requester] + token.renewers
            guard names.reduce(0, { $0 + $1.text.utf8.count }) <= Self.tokenNamesBytesMax else {
                throw OperationError(
                    .limitExceeded, "the principal names in a delegation token may have at most \(Self.tokenNamesBytesMax) bytes in total")
            }
            var (expired, own): ([String], Int) = ([], 0)
            for other in tokens.unordered {
                if other.expires < token.issued { expired.append(other.id) } else if other.requester == token.requester { own += 1 }
            }
            let total = tokens.count - expired.count
            guard FairShare.allows(own: own + 1, total: total + 1, limit: Self.tokensMax) else {
                throw OperationError(
                    .limitExceeded,
                    "the limit of delegation tokens is reached: the user has requested \(own), and the cluster has \(total) of \(Self.tokensMax)"
                )
            }
            return MetadataDecision(expired.sorted().map { .setToken(id: $0, nil) } + [.setToken(id: token.id, token)], nil)
        } catch {
            return MetadataDecision([], error)
        }
    }

    /// Decides when a token ends.
    /// - Parameters:
    ///   - fingerprint: of the password that somebody shows.
    ///   - end: nil: now.
    public func changeToken(
        _ fingerprint: [UInt8], by principal: Name, at now: WallTime, to end: WallTime?
    ) -> MetadataDecision<Result<WallTime, OperationError>> {
        guard var token = tokens.unordered.first(where: { $0.fingerprint == fingerprint }) else {
            return MetadataDecision([], .failure(OperationError(.unknownToken)))
        }
        guard token.concerns(principal) else { return MetadataDecision([], .failure(OperationError(.foreignToken))) }
        guard token.expires >= now else { return MetadataDecision([], .failure(OperationError(.expiredToken))) }
        guard let end else { return MetadataDecision([.setToken(id: token.id, nil)], .success(now)) }
        token.expires = min(end, token.expiresAtLatest)
        return MetadataDecision([.setToken(id: token.id, token)], .success(token.expires))
    }
}
