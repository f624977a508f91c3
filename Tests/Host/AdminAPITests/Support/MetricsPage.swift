import AllFeatures
import PrometheusText
import Testing

@testable import AdminAPI

/// A page in the text format of Prometheus, taken apart and held to its rules.
struct MetricsPage {
    struct Sample: Equatable {
        var labels: [String: String]
        var value: Double
    }

    /// By name, suffixes included.
    private(set) var samples: [String: [Sample]] = [:]
    /// Families in the order in which they stand.
    private(set) var families: [String] = []

    init(_ text: String) throws {
        let known = Dictionary(uniqueKeysWithValues: Metric.sections(with: allFeatures).flatMap(\.metrics).map { ($0.name, $0) })
        var family: Metric?
        var series: Set<String> = []
        #expect(text.isEmpty || text.hasSuffix("\n"))
        for line in text.split(separator: "\n", omittingEmptySubsequences: true) {
            if line.hasPrefix("# HELP ") {
                let name = String(line.split(separator: " ")[2])
                let metric = try #require(known[name], "\(name) stands in the catalogue")
                #expect(line == "# HELP \(name) \(metric.help)")
                #expect(!families.contains(name), "\(name) stands in one place")
                families.append(name)
                family = metric
                continue
            }
            let metric = try #require(family)
            if line.hasPrefix("# TYPE ") {
                #expect(line == "# TYPE \(metric.name) \(metric.kind.rawValue)")
                continue
            }
            let (name, sample) = try Self.sample(line)
            let suffixes = metric.kind == .histogram ? ["_bucket", "_sum", "_count"] : [""]
            #expect(suffixes.contains { metric.name + $0 == name }, "\(name) belongs to \(metric.name)")
            #expect(Set(sample.labels.keys).subtracting(["le"]) == Set(metric.labels))
            #expect(series.insert(String(line[..<(line.lastIndex(of: " ") ?? line.endIndex)])).inserted, "\(line) stands once")
            #expect(metric.kind != .counter || sample.value >= 0)
            samples[name, default: []].append(sample)
        }
    }

    private static func sample(_ line: Substring) throws -> (String, Sample) {
        let space = try #require(line.lastIndex(of: " "))
        let value = try #require(Double(line[line.index(after: space)...]))
        let head = line[..<space]
        guard let brace = head.firstIndex(of: "{") else { return (String(head), Sample(labels: [:], value: value)) }
        #expect(head.last == "}")
        var labels: [String: String] = [:]
        var rest = head[head.index(after: brace)...].dropLast()
        while !rest.isEmpty {
            let equals = try #require(rest.firstIndex(of: "="))
            let name = String(rest[..<equals])
            rest = rest[rest.index(equals, offsetBy: 2)...]
            var text = ""
            while let character = rest.popFirst(), character != "\"" {
                guard character == "\\" else {
                    text.append(character)
                    continue
                }
                let next = rest.popFirst()
                let escaped = try #require(next)
                text.append(escaped == "n" ? "\n" : escaped)
            }
            #expect(labels.updateValue(text, forKey: name) == nil)
            if rest.first == "," { rest = rest.dropFirst() }
        }
        return (String(head[..<brace]), Sample(labels: labels, value: value))
    }
}
