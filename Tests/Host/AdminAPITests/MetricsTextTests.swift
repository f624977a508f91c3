import AllFeatures
import Environment
import Foundation
import NIOCore
import PrometheusText
import Testing

@testable import AdminAPI

@Suite struct MetricsTextTests {
    @Test func aFamilyBeginsWithItsHelpAndLeavesNoTraceWithoutSamples() {
        var text = MetricsText()
        text.begin(.ready)
        text.begin(.connections)
        text.add(3)
        #expect(
            String(buffer: text.buffer) == """
                # HELP martlet_connections Client connections open now.
                # TYPE martlet_connections gauge
                martlet_connections 3

                """)
    }

    @Test func labelsCarryAnyName() throws {
        let names = ["plain", "a\"b", "back\\slash", "two\nlines", "é, = } {", ""]
        var text = MetricsText()
        text.begin(.groupMembers)
        for name in names { text.add(1, name) }
        let page = try MetricsPage(String(buffer: text.buffer))
        #expect(page.samples["martlet_group_members"]?.map { $0.labels["group"] } == names)
    }

    /// To Swift a quote and an accent behind it are one character, and so are the two that end a line on Windows.
    @Test func noNameEndsItsLabel() {
        var text = MetricsText()
        text.begin(.groupMembers)
        for name in ["\"\u{301}", "\r\n"] { text.add(1, name) }
        let lines = text.buffer.readableBytesView.split(separator: UInt8(ascii: "\n")).suffix(2).map(Array.init)
        #expect(lines == ["\\\"\u{301}", "\r\\n"].map { Array("martlet_group_members{group=\"\($0)\"} 1".utf8) })
    }

    @Test func samplesWrittenTogetherAreAsAllOthers() throws {
        var (one, other) = (MetricsText(capacity: 0), MetricsText())
        one.begin(.groupOffset)
        other.begin(.groupOffset)
        let samples: [(last: Int32, value: Int64)] = [
            (0, 0), (7, -1), (10, 1_234_567_890), (.max, .max), (1, .min + 1), (2, MetricsText.none),
        ]
        one.add(one.labels("g\"", "t"), count: samples.count) { samples[$0] }
        for (last, value) in samples.dropLast() { other.add(value, "g\"", "t", "\(last)") }
        #expect(one.buffer == other.buffer)
        one.begin(.groupMembers)
        other.begin(.groupMembers)
        one.add(UInt64.max, one.labels("g"))
        other.add(Int64.max, "g")
        #expect(one.buffer == other.buffer)
        #expect(try MetricsPage(String(buffer: one.buffer)).samples["martlet_group_offset"]?.count == 5)
    }

    @Test func millisecondsAreExposedAsSeconds() {
        var text = MetricsText()
        text.begin(.groupLagTime)
        let times: [Int64] = [0, 1, 20, 300, 1000, 60_050]
        text.add(text.labels("g", "t"), count: times.count, thousandths: true) { (0, times[$0]) }
        let values = String(buffer: text.buffer).split(separator: "\n").dropFirst(2).map { $0.split(separator: " ").last ?? "" }
        #expect(values == ["0", "0.001", "0.020", "0.300", "1", "60.050"])
    }

    @Test func aFamilyOfWhichNothingIsKnownLeavesNoTrace() {
        var text = MetricsText()
        text.begin(.groupLag)
        text.add(text.labels("g", "t"), count: 2) { _ in (0, MetricsText.none) }
        #expect(text.buffer.readableBytes == 0)
    }

    @Test func aHistogramCountsUpward() throws {
        var histogram = DurationHistogram()
        histogram.note(nanoseconds: 100_000)
        histogram.note(nanoseconds: 250_000, times: 2)
        histogram.note(nanoseconds: 2_000_000_000)
        histogram.note(nanoseconds: 3_600_000_000_000)
        var text = MetricsText()
        text.begin(.journalSync)
        text.add(histogram)
        let page = try MetricsPage(String(buffer: text.buffer))
        let buckets = try #require(page.samples["martlet_journal_sync_duration_seconds_bucket"])
        #expect(buckets.map(\.value) == buckets.map(\.value).sorted())
        #expect(buckets.first == .init(labels: ["le": "0.00025"], value: 3))
        #expect(buckets.contains(.init(labels: ["le": "2.5"], value: 4)))
        #expect(buckets.contains(.init(labels: ["le": "60"], value: 4)))
        #expect(buckets.last == .init(labels: ["le": "+Inf"], value: 5))
        #expect(page.samples["martlet_journal_sync_duration_seconds_count"]?.first?.value == 5)
        #expect(page.samples["martlet_journal_sync_duration_seconds_sum"]?.first?.value == 3602.0006)
    }

    @Test func namesFollowTheRulesOfPrometheus() {
        let all = Metric.sections(with: allFeatures).flatMap(\.metrics)
        #expect(Set(all.map(\.name)).count == all.count)
        for metric in all {
            #expect(metric.name.hasSuffix("_total") == (metric.kind == .counter), "\(metric.name)")
            #expect(metric.name.hasPrefix("martlet_") || metric.name.hasPrefix("process_"))
            #expect(metric.kind != .histogram || metric.name.hasSuffix("_seconds"))
            #expect(metric.help.hasSuffix(".") && !metric.help.contains("\n") && !metric.help.contains("\\"))
        }
    }

    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent()

    @Test func theDashboardAsksForWhatThereIs() throws {
        let dashboard = try String(contentsOf: Self.root.appendingPathComponent("docker/grafana/dashboards/martlet.json"), encoding: .utf8)
        let asked = Set(dashboard.matches(of: /(martlet|process)_[a-z_]+/).map { String($0.output.0) })
        let all = Metric.sections(with: allFeatures).flatMap(\.metrics)
        #expect(asked.count > 20)
        #expect(asked.subtracting(all.map { $0.kind == .histogram ? $0.name + "_bucket" : $0.name }) == [])
    }

    /// `MARTLET_RECORD=1` writes it anew.
    @Test func theDocumentListsTheExposedMetrics() throws {
        let file = Self.root.appendingPathComponent("docs/reference/metrics.md")
        let document = try String(contentsOf: file, encoding: .utf8)
        let mark = "<!-- Generated from the code: MARTLET_RECORD=1 swift test --filter MetricsTextTests -->\n"
        let written = try #require(document.range(of: mark))
        let tables = Metric.sections(with: allFeatures).map { section in
            let rows = section.metrics.map { metric in
                "| `\(metric.name)` | \(metric.kind.rawValue) | \(metric.labels.joined(separator: ", ")) | \(metric.help) |"
            }
            return "\n## \(section.title)\n\n| metric | type | labels | |\n|---|---|---|---|\n" + rows.joined(separator: "\n") + "\n"
        }
        let whole = document[..<written.upperBound] + tables.joined()
        if ProcessInfo.processInfo.environment["MARTLET_RECORD"] == "1" {
            try whole.write(to: file, atomically: true, encoding: .utf8)
        } else {
            #expect(document == whole, "docs/reference/metrics.md is old: write it anew with MARTLET_RECORD=1")
        }
    }
}
