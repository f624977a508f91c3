package import Coordination
package import Replication

/// The reports, then two quarantine flags for each, then `isOpening` for each. The flags are left out if none is set. Older releases
/// ignore them.
package enum MemberReportList: FieldEncoding {
    package static func read(from reader: inout EntryReader) throws(EntryCodingError) -> [MemberReport] {
        var reports = try [MemberReport](from: &reader)
        guard reader.buffer.readableBytes >= 2 * reports.count else { return reports }
        for index in reports.indices {
            reports[index].isQuarantined = try reader.flag()
            reports[index].needsRecovery = try reader.flag()
        }
        guard reader.buffer.readableBytes >= reports.count else { return reports }
        for index in reports.indices { reports[index].isOpening = try reader.flag() }
        return reports
    }

    package static func write(_ reports: [MemberReport], to writer: inout EntryWriter) {
        reports.write(to: &writer)
        guard reports.contains(where: { $0.isQuarantined || $0.needsRecovery || $0.isOpening }) else { return }
        for report in reports {
            writer.flag(report.isQuarantined)
            writer.flag(report.needsRecovery)
        }
        for report in reports { writer.flag(report.isOpening) }
    }
}
