package import Environment
package import NIOCore

/// Writes the text format of Prometheus, version 0.0.4: families one after another, each with its help and type before its first sample.
///
/// A page may have 100,000 lines and be scraped every second. Shared label prefixes are therefore encoded once (``Labels``), and lines that
/// differ only in a number are written together.
package struct MetricsText {
    /// The encoded leading labels of a family, with their values.
    package struct Labels {
        fileprivate var bytes: [UInt8] = []
        fileprivate var count = 0
    }

    /// The value of a sample that is to be omitted.
    package static let none = Int64.min

    /// The page as it is sent.
    package private(set) var buffer: ByteBuffer
    /// Returns the text to write in place of a label's value. Nil: values are written as they are.
    package var replacingLabels: ((_ value: String, _ label: String, _ metric: Metric) -> String)?
    private var metric: Metric?
    private var isBegun = false

    /// - Parameter capacity: the expected size of the page in bytes, so that the buffer is allocated once.
    package init(capacity: Int = 4096) { buffer = ByteBufferAllocator().buffer(capacity: capacity) }

    /// Starts a family. A family without samples is not written.
    package mutating func begin(_ metric: Metric) {
        self.metric = metric
        isBegun = false
    }

    /// - Parameter labels: the values of the family's labels, in order.
    package mutating func add(_ value: some FixedWidthInteger, _ labels: String...) { add(String(value), "", labels, nil) }

    package mutating func add(_ value: Double, _ labels: String...) { add(value, labels) }

    /// - Parameter labels: the values of the family's labels, in order.
    package mutating func add(_ value: Double, _ labels: [String]) { add("\(value)", "", labels, nil) }

    package mutating func add(_ histogram: DurationHistogram, _ labels: String...) { add(histogram, labels) }

    package mutating func add(_ histogram: DurationHistogram, _ labels: [String]) {
        var count: UInt64 = 0
        for (bound, inClass) in zip(Self.bounds, histogram.counts) {
            count += inClass
            add(String(count), "_bucket", labels, bound)
        }
        add("\(Double(histogram.sum) / 1e9)", "_sum", labels, nil)
        add(String(count), "_count", labels, nil)
    }

    /// The upper bounds of the histogram buckets in seconds, as `le` label values.
    private static let bounds =
        DurationHistogram.bounds.map { nanoseconds in
            nanoseconds % 1_000_000_000 == 0 ? "\(nanoseconds / 1_000_000_000)" : "\(Double(nanoseconds) / 1e9)"
        } + ["+Inf"]

    private mutating func add(_ value: String, _ suffix: String, _ values: [String], _ bound: String?) {
        let metric = writeHead()
        let labels = labels(values)
        invariant(labels.count == metric.labels.count, "a sample of \(metric.name) must have the labels \(metric.labels)")
        buffer.writeString(metric.name)
        buffer.writeString(suffix)
        buffer.writeBytes(labels.bytes)
        if let bound { buffer.writeString((values.isEmpty ? "{" : ",") + "le=\"\(bound)\"") }
        buffer.writeString(values.isEmpty && bound == nil ? " " : "} ")
        buffer.writeString(value)
        buffer.writeString("\n")
    }

    // MARK: - Many samples

    /// Encodes the values of the family's leading labels. Families with the same leading labels can share the result.
    package func labels(_ values: String...) -> Labels { labels(values) }

    /// Adds a sample whose labels are all encoded already.
    package mutating func add(_ value: some FixedWidthInteger, _ labels: Labels) {
        let metric = writeHead()
        invariant(labels.count == metric.labels.count, "a sample of \(metric.name) must have the labels \(metric.labels)")
        buffer.writeString(metric.name)
        buffer.writeBytes(labels.bytes)
        buffer.writeString("} ")
        write(Int64(clamping: value))
    }

    /// Samples that differ in their last label, a number.
    /// - Parameters:
    ///   - thousandths: whether to divide values by 1000, to write milliseconds as seconds.
    ///   - sample: the last label and the value of each; ``none`` leaves it out.
    package mutating func add(_ labels: Labels, count: Int, thousandths: Bool = false, _ sample: (Int) -> (last: Int32, value: Int64)) {
        guard isBegun || (0..<count).contains(where: { sample($0).value != Self.none }) else { return }
        let metric = writeHead()
        invariant(labels.count + 1 == metric.labels.count, "a sample of \(metric.name) must have the labels \(metric.labels)")
        let beginning = Array(metric.name.utf8) + labels.bytes + ",\(metric.labels[labels.count])=\"".utf8
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: count * (beginning.count + Line.restMax)) { space in
            var line = Line(space)
            for index in 0..<count {
                let (last, value) = sample(index)
                if value == Self.none { continue }
                line.write(beginning)
                line.write(Int64(last))
                line.write("\"} ")
                if thousandths { line.write(thousandths: value) } else { line.write(value) }
                line.write("\n")
            }
            return line.end
        }
    }

    // MARK: - Bytes

    private mutating func write(_ number: Int64) {
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: Line.restMax) { space in
            var line = Line(space)
            line.write(number)
            line.write("\n")
            return line.end
        }
    }

    /// Opens the brace and leaves it open.
    private func labels(_ values: [String]) -> Labels {
        guard let metric else { violated("a sample must belong to a metric family") }
        invariant(values.count <= metric.labels.count, "a sample of \(metric.name) must have the labels \(metric.labels)")
        var labels = Labels(count: values.count)
        for (place, value) in values.enumerated() {
            labels.bytes.append(UInt8(ascii: place == 0 ? "{" : ","))
            labels.bytes += metric.labels[place].utf8
            labels.bytes += "=\"".utf8
            // Escape bytes, not characters: Swift treats a quote with a combining accent as one character, and CRLF too.
            for byte in (replacingLabels?(value, metric.labels[place], metric) ?? value).utf8 {
                switch byte {
                case UInt8(ascii: "\\"), UInt8(ascii: "\""): labels.bytes += [UInt8(ascii: "\\"), byte]
                case UInt8(ascii: "\n"): labels.bytes += "\\n".utf8
                default: labels.bytes.append(byte)
                }
            }
            labels.bytes.append(UInt8(ascii: "\""))
        }
        return labels
    }

    @discardableResult
    private mutating func writeHead() -> Metric {
        guard let metric else { violated("a sample must belong to a metric family") }
        guard !isBegun else { return metric }
        isBegun = true
        buffer.writeString("# HELP \(metric.name) \(metric.help)\n# TYPE \(metric.name) \(metric.kind.rawValue)\n")
        return metric
    }
}
