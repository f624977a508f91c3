// Made by schema-compiler from Schemas/Peers/Calls/Clocks.schema. Do not edit: change the schema and run it again.

package import Coordination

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

    package init(probeSentAt: Int64, machineTime: Int64, agreedTime: Int64?, isWrong: Bool) {
        self.probeSentAt = probeSentAt
        self.machineTime = machineTime
        self.agreedTime = agreedTime
        self.isWrong = isWrong
    }

    package init(from reader: inout EntryReader) throws(EntryCodingError) {
        let probeSentAt = try Int64(from: &reader)
        let machineTime = try Int64(from: &reader)
        let agreedTime = try Int64?(from: &reader)
        let isWrong = try Bool(from: &reader)
        self.init(probeSentAt: probeSentAt, machineTime: machineTime, agreedTime: agreedTime, isWrong: isWrong)
    }

    package func write(to writer: inout EntryWriter) {
        self.probeSentAt.write(to: &writer)
        self.machineTime.write(to: &writer)
        self.agreedTime.write(to: &writer)
        self.isWrong.write(to: &writer)
    }
}
