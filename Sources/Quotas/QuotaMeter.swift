public import Environment
import KafkaProtocol
import Synchronization

/// What somebody may use up of something, and with whom it is shared: all that have the same ``payer``.
public struct QuotaLimit: Sendable {
    struct Payer: Hashable, Sendable {
        var quota: Quota
        var entity: QuotaEntity
    }

    /// Bytes of a client id that tell its usage from that of others under a default quota. Clients choose their ids, and the meter keeps them.
    static let clientIDBytesMax = 256

    let payer: Payer
    /// The entity that the quota is set for, which may be a default.
    let source: QuotaEntity
    let perSecond: Double

    init(_ quota: Quota, _ value: Double, of entity: QuotaEntity, setFor source: QuotaEntity? = nil) {
        var payer = Payer(quota: quota, entity: entity)
        if source?.clientID == .default, let name = entity.clientID?.name {
            payer.entity.clientID = .named(Name(name.text.prefix(bytesMax: Self.clientIDBytesMax)))
        }
        self.payer = payer
        self.source = source ?? entity
        perSecond = value * quota.unit
    }

    /// The account that this client shares with others when the meter is full. Users do not share one for their client ids.
    var overflowPayer: Payer {
        var entity = source
        if entity.clientID != nil { entity.user = payer.entity.user }
        return Payer(quota: payer.quota, entity: entity)
    }

    /// How long it takes until there is so much for use.
    public func time(for amount: Double) -> Duration { .nanoseconds(Int64(min(amount / perSecond * 1e9, 1e17))) }

    /// What there is for use in so many seconds.
    public func amount(in seconds: Double) -> Double { perSecond * seconds }
}

/// What clients have used of their quotas, over all connections of a node. Any thread.
///
/// Everybody has saved up ``saved`` at first. Who has used more owes time: until that has passed, its connections rest.
public final class QuotaMeter: Sendable {
    /// Who had to rest, and for how long in all.
    public struct Rest: Sendable {
        public var quota: Quota
        public var entity: QuotaEntity
        public var time: Duration
    }

    private struct Account {
        /// When all is paid for that it has used. In the past: it has saved something.
        var paid: Instant
        /// The end of its latest rest. Its connections rest side by side, which counts once.
        var restsUntil: Instant
        var rested = Duration.zero
        /// The quota by which ``paid`` was computed.
        var source: QuotaEntity
        var perSecond: Double

        /// A raised quota pays off the debt sooner. A lowered one does not lengthen it: that usage was allowed at the time.
        mutating func adopt(_ limit: QuotaLimit, at now: Instant) {
            if limit.perSecond > perSecond {
                if paid > now { paid = now + limit.time(for: (paid - now) / .seconds(1) * perSecond) }
                restsUntil = min(restsUntil, max(paid, now))
            }
            (source, perSecond) = (limit.source, limit.perSecond)
        }

        mutating func rests(until end: Instant, from now: Instant) {
            let begin = max(restsUntil, now)
            guard end > begin else { return }
            rested += end - begin
            restsUntil = end
        }
    }

    private struct State {
        var accounts: [QuotaLimit.Payer: Account] = [:]
        /// The number of accounts at which idle ones are removed.
        var sweepCount = QuotaMeter.sweepCountMin
        var sweptAt: Instant?
        /// Of the quotas that ``QuotaMeter/adopt(_:version:at:)`` saw last.
        var version: UInt64 = 0
    }

    private static let sweepCountMin = 10_000

    /// At the limit, further clients under a default quota share one account.
    private let accountsMax: Int

    /// How much may be saved: Kafka looks at the use of so long a time.
    public let saved: Duration

    private let state = Mutex(State())

    public init(saved: Duration = .seconds(10), accountsMax: Int = 50_000) {
        self.saved = saved
        self.accountsMax = accountsMax
    }

    /// Cancels the debts under quotas that were removed, so that a quota that is set again starts afresh.
    public func adopt(_ table: QuotaTable, version: UInt64, at now: Instant) {
        state.withLock { state in
            guard version != state.version else { return }
            state.version = version
            for (payer, account) in state.accounts where account.paid > now && table[account.source][payer.quota] == nil {
                state.accounts[payer]?.paid = now + (Duration.zero - saved)
                state.accounts[payer]?.restsUntil = now
            }
        }
    }

    /// Who is remembered.
    var payerCount: Int { state.withLock(\.accounts.count) }

    /// Who had to rest since the start, the longest first.
    public var rests: [Rest] {
        let rested = state.withLock { state in
            state.accounts.compactMap { payer, account in
                account.rested > .zero ? Rest(quota: payer.quota, entity: payer.entity, time: account.rested) : nil
            }
        }
        return rested.sorted { ($1.time, $0.entity, $0.quota.rawValue) < ($0.time, $1.entity, $1.quota.rawValue) }
    }

    /// Notes a use that has happened.
    /// - Returns: how long its client is to rest; zero if it may go on.
    public func charge(_ amount: Double, to limit: QuotaLimit, at now: Instant) -> Duration {
        state.withLock { state in
            let payer = payer(of: limit, in: &state, at: now)
            var account = account(of: payer, limit, in: state, at: now)
            account.paid = account.paid + limit.time(for: amount)
            account.rests(until: account.paid, from: now)
            state.accounts[payer] = account
            return max(.zero, account.paid - now)
        }
    }

    /// Takes back a charge for something that did not happen.
    public func refund(_ amount: Double, to limit: QuotaLimit, at now: Instant) { _ = charge(-amount, to: limit, at: now) }

    /// How long a client is to rest for what it has used.
    public func owed(to limit: QuotaLimit, at now: Instant) -> Duration { charge(0, to: limit, at: now) }

    /// Notes a use that is about to happen, unless too little is saved for it.
    /// - Parameter needed: what must be saved; below zero: so much may be owed.
    /// - Returns: nil, or how long it takes until enough is saved: then nothing is noted but the rest.
    public func take(_ amount: Double, of limit: QuotaLimit, ifSaved needed: Duration, at now: Instant) -> Duration? {
        state.withLock { state in
            let payer = payer(of: limit, in: &state, at: now)
            var account = account(of: payer, limit, in: state, at: now)
            let missing = needed - (now - account.paid)
            if missing > .zero {
                account.rests(until: now + missing, from: now)
            } else {
                account.paid = account.paid + limit.time(for: amount)
            }
            state.accounts[payer] = account
            return missing > .zero ? missing : nil
        }
    }

    private func payer(of limit: QuotaLimit, in state: inout State, at now: Instant) -> QuotaLimit.Payer {
        guard state.accounts.count >= min(state.sweepCount, accountsMax), state.accounts[limit.payer] == nil else { return limit.payer }
        // A full meter is swept once a second, not for each new client.
        if state.accounts.count < accountsMax || state.sweptAt.map({ now - $0 >= .seconds(1) }) ?? true { sweep(&state, at: now) }
        return state.accounts.count < accountsMax ? limit.payer : limit.overflowPayer
    }

    /// Removes the accounts that have saved all they may, because a new account is the same.
    private func sweep(_ state: inout State, at now: Instant) {
        let earliest = now + (Duration.zero - saved)
        state.accounts = state.accounts.filter { $0.value.paid > earliest || $0.value.rested > .zero }
        // Clients that were throttled stay in the statistics while there is room.
        if state.accounts.count > min(Self.sweepCountMin, accountsMax) / 2 {
            state.accounts = state.accounts.filter { $0.value.paid > earliest }
        }
        state.sweepCount = max(Self.sweepCountMin, 2 * state.accounts.count)
        state.sweptAt = now
    }

    private func account(of payer: QuotaLimit.Payer, _ limit: QuotaLimit, in state: State, at now: Instant) -> Account {
        let earliest = now + (Duration.zero - saved)
        guard var known = state.accounts[payer] else {
            return Account(paid: earliest, restsUntil: now, source: limit.source, perSecond: limit.perSecond)
        }
        known.paid = max(known.paid, earliest)
        known.adopt(limit, at: now)
        return known
    }
}
