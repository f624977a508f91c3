extension String {
    /// The longest prefix of whole Unicode scalars that has at most `bytesMax` bytes of UTF-8. A shortened copy has storage of its own.
    public func prefix(bytesMax: Int) -> String {
        guard utf8.count > bytesMax else { return self }
        var end = utf8.index(utf8.startIndex, offsetBy: bytesMax)
        while end > utf8.startIndex, UTF8.isContinuation(utf8[end]) { end = utf8.index(before: end) }
        return String(decoding: utf8[..<end], as: UTF8.self)
    }
}
