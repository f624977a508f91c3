/// A tagged field being read.
public struct OpenTag {
    /// The field's number within its struct.
    public let number: UInt32
    /// The reader's `end` before the tag was opened.
    let outerEnd: Int
}

extension WireReader {
    /// Reads the leading byte of a nullable struct, and returns whether the struct follows.
    ///
    /// - Parameter nullable: whether the struct is nullable in this version. If not, there is no leading byte, and the result is true.
    public mutating func isPresent(nullable: Bool = true) throws(ProtocolError) -> Bool {
        if !nullable { return true }
        switch try int8() {
        case 1: return true
        case -1: return false
        case let other: throw .invalidMarker(other)
        }
    }

    /// The number of fields in the tagged section that ends a struct (KIP-482).
    public mutating func tagCount() throws(ProtocolError) -> UInt32 {
        let count = try unsignedVarint()
        // Each field takes at least two bytes: its tag and its size.
        if Int(count) > bytesLeft / 2 { throw .tooManyElements(Int(count)) }
        try countElements(Int(count))
        return count
    }

    /// Opens the next tagged field. Reads are limited to that field until ``closeTag(_:)``.
    public mutating func openTag() throws(ProtocolError) -> OpenTag {
        let number = try unsignedVarint()
        let size = Int(try unsignedVarint())
        guard size <= bytesLeft else { throw .truncated }
        let tag = OpenTag(number: number, outerEnd: end)
        end = position + size
        return tag
    }

    /// Skips what is left of the open tagged field.
    public mutating func skipTag() {
        position = end
    }

    /// Closes the open tagged field, which must have been read completely.
    public mutating func closeTag(_ tag: OpenTag) throws(ProtocolError) {
        guard position == end else { throw .tagSizeMismatch }
        end = tag.outerEnd
    }

    /// Skips a tagged section that has no known fields.
    @inlinable
    public mutating func skipTags() throws(ProtocolError) {
        // Fast path: the section is nearly always empty.
        if position < end, base.load(fromByteOffset: position, as: UInt8.self) == 0 {
            position += 1
        } else {
            try skipSomeTags()
        }
    }

    @usableFromInline
    mutating func skipSomeTags() throws(ProtocolError) {
        var count = try tagCount()
        while count > 0 {
            _ = try unsignedVarint()
            _ = try take(Int(try unsignedVarint()))
            count -= 1
        }
    }
}
