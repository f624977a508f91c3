import NIOCore

/// A finished profile, and its encoding as the message `Profile` of pprof's `profile.proto`.
struct PprofProfile {
    struct Sample {
        /// The call stack, the innermost function first.
        var addresses: [UInt]
        /// One for each of the kind's value types.
        var values: [Int64]
    }

    var kind: Profiler.Kind
    /// The nanoseconds or bytes between two samples.
    var period: Int64
    var samples: [Sample]
    /// The names of the functions that are known, by address.
    var functions: [UInt: String]

    /// The names that Go uses, which tools for pprof recognise. pprof shows the last one by default.
    private var valueTypes: [(name: String, unit: String)] {
        switch kind {
        case .cpu: [("samples", "count"), ("cpu", "nanoseconds")]
        case .memory: [("alloc_objects", "count"), ("alloc_space", "bytes"), ("inuse_objects", "count"), ("inuse_space", "bytes")]
        }
    }

    /// The message, uncompressed. Each function is one location, because the program has no line numbers.
    /// - Parameter start: nanoseconds since the Unix epoch.
    func encoded(start: Int64, nanoseconds: Int64) -> ByteBuffer {
        var strings = NumberedNames()
        // The format reserves index 0 for the empty string.
        _ = strings.index(of: "")
        var locations = NumberedNames()
        var profile = PprofMessage()
        func valueType(_ name: String, _ unit: String) -> PprofMessage {
            PprofMessage([1: strings.index(of: name), 2: strings.index(of: unit)])
        }
        for (name, unit) in valueTypes { profile.add(.sampleType, valueType(name, unit)) }
        for sample in samples {
            var message = PprofMessage()
            for address in sample.addresses { message.add(1, locations.index(of: functions[address] ?? "[unknown]") + 1) }
            for value in sample.values { message.add(2, value) }
            profile.add(.sample, message)
        }
        // One mapping, with its id, its file name and `has_functions`, so that pprof does not look for the program.
        profile.add(.mapping, PprofMessage([1: 1, 5: strings.index(of: "martlet"), 7: 1]))
        for (id, name) in zip(Int64(1)..., locations.names) {
            var location = PprofMessage([1: id, 2: 1])
            location.add(4, bytes: PprofMessage([1: id]).bytes)
            profile.add(.location, location)
            profile.add(.function, PprofMessage([1: id, 2: strings.index(of: name)]))
        }
        profile.add(.periodType, kind == .cpu ? valueType("cpu", "nanoseconds") : valueType("space", "bytes"))
        profile.add(PprofField.period.rawValue, period)
        profile.add(PprofField.start.rawValue, start)
        profile.add(PprofField.duration.rawValue, nanoseconds)
        for string in strings.names { profile.add(PprofField.string.rawValue, bytes: ByteBuffer(string: string)) }
        return profile.bytes
    }
}

/// The fields of the message `Profile`.
private enum PprofField: UInt8 {
    case sampleType = 1
    case sample = 2
    case mapping = 3
    case location = 4
    case function = 5
    case string = 6
    case start = 9
    case duration = 10
    case periodType = 11
    case period = 12
}

/// Numbers distinct names from 0, in the order of their first use.
private struct NumberedNames {
    private(set) var names: [String] = []
    private var indices: [String: Int64] = [:]

    mutating func index(of name: String) -> Int64 {
        if let index = indices[name] { return index }
        indices[name] = Int64(names.count)
        names.append(name)
        return Int64(names.count - 1)
    }
}

/// Writes a Protobuf message whose field numbers are below 16. Generated code would be ten times as long.
private struct PprofMessage {
    private(set) var bytes = ByteBuffer()

    init(_ integers: KeyValuePairs<UInt8, Int64> = [:]) {
        for (field, value) in integers { add(field, value) }
    }

    mutating func add(_ field: UInt8, _ value: Int64) {
        bytes.writeInteger(field << 3)
        writeVarint(UInt64(bitPattern: value))
    }

    mutating func add(_ field: UInt8, bytes content: ByteBuffer) {
        bytes.writeInteger(field << 3 | 2)
        writeVarint(UInt64(content.readableBytes))
        bytes.writeImmutableBuffer(content)
    }

    mutating func add(_ field: PprofField, _ message: PprofMessage) { add(field.rawValue, bytes: message.bytes) }

    private mutating func writeVarint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            bytes.writeInteger(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.writeInteger(UInt8(rest))
    }
}
