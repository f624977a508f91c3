package import Authentication
package import Environment
package import KafkaProtocol

/// A temporary credential that a user gives to programs, so that they do not need the user's own password (KIP-48).
package struct DelegationToken: Sendable {
    package var id: String
    /// The principal as which the token authenticates, such as `User:alice`.
    package var owner: Name
    /// The principal that created the token.
    package var requester: Name
    /// Further principals that may renew and expire the token.
    package var renewers: [Name]
    package var issued: WallTime
    /// When the token expires unless it is renewed.
    package var expires: WallTime
    /// The end of the token's maximum lifetime, which renewal cannot extend.
    package var expiresAtLatest: WallTime
    /// See ``TokenSecret/fingerprint(of:)``.
    package var fingerprint: [UInt8]
    package var credentials: [ScramMechanism: ScramCredential]

    package init(
        id: String, owner: Name, requester: Name, renewers: [Name], issued: WallTime, expires: WallTime, expiresAtLatest: WallTime,
        fingerprint: [UInt8], credentials: [ScramMechanism: ScramCredential]
    ) {
        self.id = id
        self.owner = owner
        self.requester = requester
        self.renewers = renewers
        self.issued = issued
        self.expires = expires
        self.expiresAtLatest = expiresAtLatest
        self.fingerprint = fingerprint
        self.credentials = credentials
    }

    package func concerns(_ principal: Name) -> Bool { principal == owner || principal == requester || renewers.contains(principal) }

    /// The token with the times that it would have, had the clock been right when it was issued.
    package func corrected(by corrections: ClockCorrections) -> DelegationToken {
        var token = self
        token.issued = corrections.actualTime(of: issued)
        token.expires.milliseconds = corrections.actualDeadline(expires.milliseconds, setAt: issued.milliseconds)
        token.expiresAtLatest.milliseconds = corrections.actualDeadline(expiresAtLatest.milliseconds, setAt: issued.milliseconds)
        return token
    }
}

extension MetadataImage {
    /// The maximum number of tokens in a cluster, small enough for a linear search. Requesters divide it by `FairShare`.
    package static let tokensMax = 10_000
    /// The maximum total bytes of the principal names in a token.
    private static let tokenNamesBytesMax = 4096
    private static let tokenRenewersMax = 100

    /// Decides the creation of a token, and deletes the expired ones.
    /// - Returns: an error, or nil if the token is created.
    /// - Parameter expiryTime: the time by which other tokens have expired, if it is not the new token's time of issue.
    package func createToken(
        _ token: DelegationToken, expiryTime: WallTime? = nil, corrections: ClockCorrections = ClockCorrections()
    ) -> MetadataDecision<OperationError?> {
        do throws(OperationError) {
            guard token.renewers.count <= Self.tokenRenewersMax else {
                throw OperationError(.limitExceeded, "a delegation token may have at most \(Self.tokenRenewersMax) renewers")
            }
            let names = [token.owner, token.requester] + token.renewers
            guard names.reduce(0, { $0 + $1.text.utf8.count }) <= Self.tokenNamesBytesMax else {
                throw OperationError(
                    .limitExceeded, "the principal names in a delegation token may have at most \(Self.tokenNamesBytesMax) bytes in total")
            }
            var expired: [String] = []
            var own: Int = 0
            for other in tokens.unordered {
                if other.corrected(by: corrections).expires < expiryTime ?? token.issued {
                    expired.append(other.id)
                } else if other.requester == token.requester {
                    own += 1
                }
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

    /// Decides the renewal or expiry of a token.
    /// - Parameters:
    ///   - fingerprint: the fingerprint of the password that the client presented.
    ///   - end: the new expiry time. nil deletes the token.
    ///   - mayShorten: false for a renewal by a clock that may be behind.
    package func changeToken(
        _ fingerprint: [UInt8], by principal: Name, at now: WallTime, to end: WallTime?, mayShorten: Bool = true,
        corrections: ClockCorrections = ClockCorrections()
    ) -> MetadataDecision<Result<WallTime, OperationError>> {
        guard var token = tokens.unordered.first(where: { $0.fingerprint == fingerprint }) else {
            return MetadataDecision([], .failure(OperationError(.unknownToken)))
        }
        guard token.concerns(principal) else { return MetadataDecision([], .failure(OperationError(.foreignToken))) }
        guard let end else { return MetadataDecision([.setToken(id: token.id, nil)], .success(now)) }
        let actual = token.corrected(by: corrections)
        guard actual.expires >= now else { return MetadataDecision([], .failure(OperationError(.expiredToken))) }
        let expires = min(mayShorten ? end : max(end, actual.expires), actual.expiresAtLatest)
        // Every reader applies the corrections again.
        token.expires.milliseconds = expires.milliseconds - corrections.lag(at: token.issued.milliseconds)
        return MetadataDecision([.setToken(id: token.id, token)], .success(expires))
    }
}
