/// A key to which Kafka Streams has appended its window. Times are milliseconds since the epoch.
struct WindowedKey {
    /// The year 2286. Anything later is taken for other data.
    private static let timeMax: UInt64 = 10_000_000_000_000

    var key: ArraySlice<UInt8>
    var start: UInt64
    /// Only a session window stores its end.
    var end: UInt64?

    /// Whether the window starts after 2001. Without a schema, only such a time is evidence of a window.
    var isRecent: Bool { start >= Self.timeMax / 10 }

    /// The ways to split the bytes. A session window appends its end and its start, and a time window its start. The changelog of a
    /// window store adds a sequence number of four bytes after the start.
    static func readings(of bytes: [UInt8]) -> [WindowedKey] {
        func time(fromEnd distance: Int) -> UInt64? {
            let time = bytes.suffix(distance).prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
            return bytes.count > distance && time < timeMax ? time : nil
        }
        var readings: [WindowedKey] = []
        if let end = time(fromEnd: 16), let start = time(fromEnd: 8), start <= end {
            readings.append(WindowedKey(key: bytes.dropLast(16), start: start, end: end))
        }
        for size in [8, 12] { if let start = time(fromEnd: size) { readings.append(WindowedKey(key: bytes.dropLast(size), start: start)) } }
        return readings
    }

    func wrapping(_ key: DecodedField) -> DecodedField {
        let window = ",\"windowStart\":\(start)" + (end.map { ",\"windowEnd\":\($0)}" } ?? "}")
        var field = key
        field.json = "{\"key\":\(key.json)\(window)"
        field.bareJSON = key.bareJSON.map { "{\"key\":\($0)\(window)" }
        return field
    }
}
