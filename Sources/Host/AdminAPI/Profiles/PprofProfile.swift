import Environment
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
        var profile = ByteBuffer()
        func valueType(_ name: String, _ unit: String) -> ByteBuffer {
            ByteBuffer.message([1: strings.index(of: name), 2: strings.index(of: unit)])
        }
        for (name, unit) in valueTypes { profile.add(.sampleType, valueType(name, unit)) }
        for sample in samples {
            var message = ByteBuffer()
            for address in sample.addresses {
                message.writeProtobuf(field: 1, number: locations.index(of: functions[address] ?? "[unknown]") + 1)
            }
            for value in sample.values { message.writeProtobuf(field: 2, number: value) }
            profile.add(.sample, message)
        }
        // One mapping, with its id, its file name and `has_functions`, so that pprof does not look for the program.
        profile.add(.mapping, ByteBuffer.message([1: 1, 5: strings.index(of: "martlet"), 7: 1]))
        for (id, name) in zip(Int64(1)..., locations.names) {
            var location = ByteBuffer.message([1: id, 2: 1])
            location.writeProtobuf(field: 4, bytes: .message([1: id]))
            profile.add(.location, location)
            profile.add(.function, ByteBuffer.message([1: id, 2: strings.index(of: name)]))
        }
        profile.add(.periodType, kind == .cpu ? valueType("cpu", "nanoseconds") : valueType("space", "bytes"))
        profile.add(.period, number: period)
        profile.add(.start, number: start)
        profile.add(.duration, number: nanoseconds)
        for string in strings.names { profile.add(.string, ByteBuffer(string: string)) }
        return profile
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

extension ByteBuffer {
    /// A Protobuf message of integers, by field number.
    fileprivate static func message(_ integers: KeyValuePairs<UInt8, Int64>) -> ByteBuffer {
        var message = ByteBuffer()
        for (field, value) in integers { message.writeProtobuf(field: field, number: value) }
        return message
    }

    fileprivate mutating func add(_ field: PprofField, _ bytes: ByteBuffer) { writeProtobuf(field: field.rawValue, bytes: bytes) }

    fileprivate mutating func add(_ field: PprofField, number: Int64) { writeProtobuf(field: field.rawValue, number: number) }
}
