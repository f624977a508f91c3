import TransactionCoordinator

extension TransactionSettings {
    /// The settings that these tests assume.
    init() { self.init(timeoutMillisecondsMax: 900_000, expirationMilliseconds: 7 * 24 * 3600 * 1000, expiryInterval: .seconds(3600)) }
}
