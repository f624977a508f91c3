package import Coordination
package import Replication

/// The reports, and then two flags for each if any replica is in quarantine. Older releases ignore the flags.
package enum MemberReportList: FieldEncoding {
    package static func read(from reader: inout EntryReader) throws(EntryCodingError) -> [MemberReport] {
        var reports = try [MemberReport](from: &reader)
        guard reader.buffer.readableBytes >= 2 * reports.count else { return reports }
        for index in reports.indices {
            reports[index].isQuarantined = try reader.flag()
            reports[index].needsRecovery = try reader.flag()
        }
        return reports
    }

    package static func write(_ reports: [MemberReport], to writer: inout EntryWriter) {
        reports.write(to: &writer)
        guard reports.contains(where: { $0.isQuarantined || $0.needsRecovery }) else { return }
        for report in reports {
            writer.flag(report.isQuarantined)
            writer.flag(report.needsRecovery)
        }
    }
}
