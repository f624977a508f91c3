public import Environment
import KafkaProtocol
import Synchronization

/// The quota that applies to a client. All clients with the same ``payer`` share it.
public struct QuotaLimit: Sendable {
    struct Payer: Hashable, Sendable {
        var quota: Quota
        var entity: QuotaEntity
    }

    /// Under a default quota, only this many bytes of a client id distinguish its account. Clients choose their ids, and the meter stores
    /// them.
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

    /// The time that the quota takes to allow this amount.
    public func time(for amount: Double) -> Duration { .nanoseconds(Int64(min(amount / perSecond * 1e9, 1e17))) }

    /// The amount that the quota allows in this many seconds.
    public func amount(in seconds: Double) -> Double { perSecond * seconds }
}

/// Measures clients' usage against their quotas, over all connections of a node. Thread-safe.
///
/// Each account starts with a credit of ``saved``. A client that uses more than its credit is in debt, and its connections are throttled
/// until the debt is paid off.
public final class QuotaMeter: Sendable {
    /// An account that was throttled, and its total throttle time.
    public struct ThrottledAccount: Sendable {
        public var quota: Quota
        public var entity: QuotaEntity
        public var time: Duration
    }

    private struct Account {
        /// When the account's debt is paid off. A time in the past means that the account has credit.
        var paid: Instant
        /// The end of the latest throttle. Connections that are throttled at the same time count once.
        var resumesAt: Instant
        var rested = Duration.zero
        /// The quota by which ``paid`` was computed.
        var source: QuotaEntity
        var perSecond: Double

        /// A raised quota pays off the debt sooner. A lowered one does not lengthen it: that usage was allowed at the time.
        mutating func adopt(_ limit: QuotaLimit, at now: Instant) {
            if limit.perSecond > perSecond {
                if paid > now { paid = now + limit.time(for: (paid - now) / .seconds(1) * perSecond) }
                resumesAt = min(resumesAt, max(paid, now))
            }
            source = limit.source
            perSecond = limit.perSecond
        }

        mutating func rests(until end: Instant, from now: Instant) {
            let begin = max(resumesAt, now)
            guard end > begin else { return }
            rested += end - begin
            resumesAt = end
        }
    }

    private struct State {
        var accounts: [QuotaLimit.Payer: Account] = [:]
        /// The number of accounts at which idle ones are removed.
        var sweepCount = QuotaMeter.sweepCountMin
        var sweptAt: Instant?
        /// The version of the quotas that ``QuotaMeter/adopt(_:version:at:)`` saw last.
        var version: UInt64 = 0
    }

    private static let sweepCountMin = 10_000

    /// At the limit, further clients under a default quota share one account.
    private let accountsMax: Int

    /// The maximum credit of an account, which is the burst that an idle client may use. It corresponds to Kafka's quota windows.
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
                state.accounts[payer]?.resumesAt = now
            }
        }
    }

    /// The number of accounts.
    var payerCount: Int { state.withLock(\.accounts.count) }

    /// The accounts that were throttled since the node started, longest total time first.
    public var rests: [ThrottledAccount] {
        let rested = state.withLock { state in
            state.accounts.compactMap { payer, account in
                account.rested > .zero ? ThrottledAccount(quota: payer.quota, entity: payer.entity, time: account.rested) : nil
            }
        }
        return rested.sorted { ($1.time, $0.entity, $0.quota.rawValue) < ($0.time, $1.entity, $1.quota.rawValue) }
    }

    /// Records usage that has already happened.
    /// - Returns: the client's throttle time; zero if it is within its quota.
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

    /// Reverses a charge for something that did not happen.
    public func refund(_ amount: Double, to limit: QuotaLimit, at now: Instant) { _ = charge(-amount, to: limit, at: now) }

    /// The client's throttle time for its usage so far.
    public func owed(to limit: QuotaLimit, at now: Instant) -> Duration { charge(0, to: limit, at: now) }

    /// Records usage that is about to happen, if the account has enough credit.
    /// - Parameter needed: the required credit. A negative value allows that much debt.
    /// - Returns: nil if the usage is recorded. Otherwise the time until the account has enough credit, which is recorded as throttle time.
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

    /// Removes the accounts that have full credit, because they equal a new account.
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
            return Account(paid: earliest, resumesAt: now, source: limit.source, perSecond: limit.perSecond)
        }
        known.paid = max(known.paid, earliest)
        known.adopt(limit, at: now)
        return known
    }
}
