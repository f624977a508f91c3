/// A field of ``Limits`` whose comment marks it as a setting. `scripts/generate/setting-tables` lists them.
package struct LimitKey: Sendable {
    package enum Place: Sendable {
        case bytes(any WritableKeyPath<Limits, Int> & Sendable)
        case bytes64(any WritableKeyPath<Limits, Int64> & Sendable)
        case count(any WritableKeyPath<Limits, Int> & Sendable)
        case duration(any WritableKeyPath<Limits, Duration> & Sendable)
    }

    package let place: Place
    /// `martlet settings` lists such a limit only on request.
    package let isTuning: Bool
    package let meaning: String

    package init(place: Place, isTuning: Bool, meaning: String) {
        self.place = place
        self.isTuning = isTuning
        self.meaning = meaning
    }
}
