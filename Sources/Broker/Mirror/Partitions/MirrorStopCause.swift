/// Why a partition has stopped, where that changes the remedy.
///
/// The released formats of the log and of the nodes' reports have only a sentence for a stop. Its beginning is therefore the encoding of
/// this type, and must not change.
package enum MirrorStopCause: String, CaseIterable, Sendable {
    case recreatedTopic = "the topic was deleted and created again on the source"
    case compactedRecords = "the source has compacted the records"
    /// It precedes the next case, whose encoding begins this one.
    case otherProducer = "writing back has stopped: another producer has written to the source"
    case cannotWriteBack = "writing back has stopped: "

    /// Nil for any other trouble.
    package init?(decoding trouble: String) {
        guard let cause = Self.allCases.first(where: { trouble.hasPrefix($0.rawValue) }) else { return nil }
        self = cause
    }

    package var endsWriteBack: Bool { self == .otherProducer || self == .cannotWriteBack }

    func encoded(detail: String) -> String { rawValue + detail }
}
