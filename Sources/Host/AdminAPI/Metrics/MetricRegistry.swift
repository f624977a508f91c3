package import CoreMetrics
import PrometheusText
import Synchronization

/// The swift-metrics backend. It collects what the outer modules and their libraries report, for the metrics page.
///
/// The node's cores do not use it. They count in plain integers, which a ``Survey`` adds up.
package final class MetricRegistry: MetricsFactory {
    /// The series limit of a family. Further series are not exposed.
    private static let seriesMax = 1000

    private struct Family<Series: Sendable>: Sendable {
        let metric: Metric
        /// By the values of the family's labels.
        var series: [[String]: Series] = [:]

        var inOrder: [(labels: [String], series: Series)] {
            series.sorted { $0.key.lexicographicallyPrecedes($1.key) }.map { ($0.key, $0.value) }
        }
    }

    /// By name.
    private struct Families: Sendable {
        var numbers: [String: Family<ReportedNumber>] = [:]
        var durations: [String: Family<ReportedDurations>] = [:]
    }

    private let families = Mutex(Families())

    package init() {}

    /// Writes all reported metrics.
    func write(into text: inout MetricsText) {
        let families = families.withLock { $0 }
        for (_, family) in families.numbers.sorted(by: { $0.key < $1.key }) {
            text.begin(family.metric)
            for (labels, number) in family.inOrder { text.add(number.value, labels) }
        }
        for (_, family) in families.durations.sorted(by: { $0.key < $1.key }) {
            text.begin(family.metric)
            for (labels, durations) in family.inOrder { text.add(durations.value, labels) }
        }
    }

    /// Finds the series of that name and these labels, or adds it.
    private func series<Series: Sendable>(
        _ kind: Metric.Kind, _ label: String, _ dimensions: [(String, String)],
        in place: WritableKeyPath<Families, [String: Family<Series>]>, _ new: () -> Series
    ) -> Series {
        let metric = Metric.reported(kind, label, labels: dimensions.map(\.0))
        return families.withLock { families in
            var family = families[keyPath: place][metric.name] ?? Family(metric: metric)
            let values = family.metric.labels.map { label in dimensions.first { Metric.plain($0.0) == label }?.1 ?? "" }
            if let known = family.series[values] { return known }
            let series = new()
            if family.series.count < Self.seriesMax { family.series[values] = series }
            families[keyPath: place][metric.name] = family
            return series
        }
    }

    private func number(_ kind: Metric.Kind, _ label: String, _ dimensions: [(String, String)]) -> ReportedNumber {
        series(kind, label, dimensions, in: \.numbers) { ReportedNumber() }
    }

    // MARK: - MetricsFactory

    package func makeCounter(label: String, dimensions: [(String, String)]) -> any CounterHandler { number(.counter, label, dimensions) }

    package func makeMeter(label: String, dimensions: [(String, String)]) -> any MeterHandler { number(.gauge, label, dimensions) }

    /// Exposes the last value, even if `aggregate` is set.
    package func makeRecorder(label: String, dimensions: [(String, String)], aggregate: Bool) -> any RecorderHandler {
        number(.gauge, label, dimensions)
    }

    package func makeTimer(label: String, dimensions: [(String, String)]) -> any TimerHandler {
        series(.histogram, label, dimensions, in: \.durations) { ReportedDurations() }
    }

    // Series are never removed, so that Prometheus does not see them reset.
    package func destroyCounter(_: any CounterHandler) {}
    package func destroyMeter(_: any MeterHandler) {}
    package func destroyRecorder(_: any RecorderHandler) {}
    package func destroyTimer(_: any TimerHandler) {}
}
