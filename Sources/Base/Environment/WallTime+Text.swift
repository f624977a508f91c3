import Glibc

extension WallTime {
    /// The day in UTC and the Gregorian calendar, for example `2027-01-31`.
    public var day: String { text("%04Y-%m-%d") }

    /// The time in UTC, as strftime(3) formats it. Every date that Martlet writes comes from here.
    ///
    /// Foundation's formats do not fit: they use the Julian calendar before 1582, unlike Avro and Protobuf, and round milliseconds down.
    package func text(_ format: String) -> String {
        var seconds = time_t(milliseconds / 1000 - (milliseconds % 1000 < 0 ? 1 : 0))
        var fields = tm()
        gmtime_r(&seconds, &fields)
        // No conversion grows to more than 32 times its length.
        return withUnsafeTemporaryAllocation(of: CChar.self, capacity: 32 * format.utf8.count + 1) { buffer in
            let length = strftime(buffer.baseAddress!, buffer.count, format, &fields)
            return String(decoding: UnsafeRawBufferPointer(start: buffer.baseAddress, count: length), as: UTF8.self)
        }
    }
}
