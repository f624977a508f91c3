import Metrics
import NIOCore
import PrometheusText
import Testing

@testable import AdminAPI

@Suite struct MetricRegistryTests {
    private func page(_ registry: MetricRegistry) throws -> MetricsPage {
        var text = MetricsText()
        registry.write(into: &text)
        return try MetricsPage(String(buffer: text.buffer))
    }

    @Test func valuesFromSwiftMetricsAreExposed() throws {
        let registry = MetricRegistry()
        for _ in 0..<3 { Counter(label: "martlet_log_lines", dimensions: [("level", "error")], factory: registry).increment() }
        let request = [("page", "/live"), ("status", "200")]
        Counter(label: "martlet_admin_requests_total", dimensions: request, factory: registry).increment(by: 2)
        let page = try page(registry)
        #expect(page.samples["martlet_log_lines_total"] == [.init(labels: ["level": "error"], value: 3)])
        #expect(page.samples["martlet_admin_requests_total"] == [.init(labels: ["page": "/live", "status": "200"], value: 2)])
    }

    @Test func aTimerIsAHistogramInSeconds() {
        let registry = MetricRegistry()
        Timer(label: "a.thing", factory: registry).recordNanoseconds(2_000_000)
        var text = MetricsText()
        registry.write(into: &text)
        let page = String(buffer: text.buffer)
        #expect(page.contains("# TYPE a_thing_seconds histogram\n") && page.contains("a_thing_seconds_sum 0.002\n"))
        #expect(page.contains("a_thing_seconds_bucket{le=\"0.001\"} 0\n") && page.contains("a_thing_seconds_bucket{le=\"0.0025\"} 1\n"))
    }

    @Test func anUnknownMetricIsExposedUnderItsOwnName() {
        let registry = MetricRegistry()
        Gauge(label: "a.library's thing", dimensions: [("x-y", "1")], factory: registry).record(7)
        var text = MetricsText()
        registry.write(into: &text)
        let lines = String(buffer: text.buffer).split(separator: "\n")
        #expect(lines.dropFirst() == ["# TYPE a_library_s_thing gauge", #"a_library_s_thing{x_y="1"} 7.0"#])
    }
}
