// Made by schema-compiler from Schemas/Peers/Calls/Clocks.schema. Do not edit: change the schema and run it again.

package import Coordination
package import Environment

/// Requests a `ClockReport`. It is not a call, so that the sender keeps no state for a probe that is lost.
package struct ClockProbe: PeerNotification, Equatable {
    package static let kind: UInt8 = 161

    /// The sender's monotonic time, in nanoseconds.
    package var sentAt: Int64

    package init(sentAt: Int64) {
        self.sentAt = sentAt
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let sentAt = try Int64(from: &reader)
        self.init(sentAt: sentAt)
    }

    package func write(to writer: inout EntryWriter) {
        self.sentAt.write(to: &writer)
    }
}

/// The response to a `ClockProbe`. Times of day are in milliseconds since the epoch.
package struct ClockReport: PeerNotification, Equatable {
    package static let kind: UInt8 = 162

    package var probeSentAt: Int64
    package var machineTime: Int64
    /// The cluster's time; nil if the sender does not know it.
    package var agreedTime: Int64?
    /// Whether the sender's machine has a wrong clock.
    package var isWrong: Bool
    /// The periods in which the cluster's time was behind. A node that was down or joined later has not seen them.
    package var corrections: [ClockCorrections.Period]

    package init(probeSentAt: Int64, machineTime: Int64, agreedTime: Int64?, isWrong: Bool, corrections: [ClockCorrections.Period] = []) {
        self.probeSentAt = probeSentAt
        self.machineTime = machineTime
        self.agreedTime = agreedTime
        self.isWrong = isWrong
        self.corrections = corrections
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let probeSentAt = try Int64(from: &reader)
        let machineTime = try Int64(from: &reader)
        let agreedTime = try Int64?(from: &reader)
        let isWrong = try Bool(from: &reader)
        let corrections = try reader.isAtEnd ? [] : [ClockCorrections.Period](from: &reader)
        self.init(probeSentAt: probeSentAt, machineTime: machineTime, agreedTime: agreedTime, isWrong: isWrong, corrections: corrections)
    }

    package func write(to writer: inout EntryWriter) {
        self.probeSentAt.write(to: &writer)
        self.machineTime.write(to: &writer)
        self.agreedTime.write(to: &writer)
        self.isWrong.write(to: &writer)
        if self.corrections != [] { self.corrections.write(to: &writer) }
    }
}

extension ClockCorrections.Period: PeerValue {
    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let first = try Int64(from: &reader)
        let last = try Int64(from: &reader)
        let lag = try Int64(from: &reader)
        self.init(first: first, last: last, lag: lag)
    }

    package func write(to writer: inout EntryWriter) {
        self.first.write(to: &writer)
        self.last.write(to: &writer)
        self.lag.write(to: &writer)
    }
}
