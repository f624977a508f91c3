/// What a dispatcher with order per key needs from the log next.
package enum KeyRead: Equatable, Sendable {
    /// The keys from this offset on.
    case at(Int64)
    /// It has nothing to deliver, and no memory for the keys of further records.
    case stalled

    /// nil if it needs nothing.
    /// - Parameters:
    ///   - offsets: backlogs that begin below these wait. Keys that have never been read cannot be skipped.
    ///   - wanted: how many records a fetch would take.
    ///   - mayGrow: whether there is memory for further keys.
    package static func next(for dispatcher: Dispatcher, in offsets: Range<Int64>, wanted: Int, mayGrow: Bool) -> KeyRead? {
        guard !dispatcher.isMovingBacklogs else { return nil }
        let end = offsets.upperBound
        if let stored = dispatcher.firstLeftoverBacklog {
            let isNext = offsets.contains(stored) && stored <= dispatcher.firstReady(from: offsets.lowerBound) ?? .max
            return isNext && mayGrow ? .at(stored) : nil
        }
        let refill = dispatcher.keys.firstRefill(from: offsets.lowerBound).flatMap { $0 < end ? KeyRead.at($0) : nil }
        guard let offset = dispatcher.firstUnkeyed, offset < end else { return refill }
        // A redriven record holds up those after it.
        if dispatcher.firstReady(from: offset) != nil { return .at(offset) }
        let isHeldUp = dispatcher.deliverableEnd < offset
        guard isHeldUp || dispatcher.ready.offsetCount < wanted else { return refill }
        guard mayGrow else { return refill ?? (isHeldUp || dispatcher.ready.isEmpty ? .stalled : nil) }
        return dispatcher.keys.hasJustRefilled ? .at(offset) : refill ?? .at(offset)
    }
}
