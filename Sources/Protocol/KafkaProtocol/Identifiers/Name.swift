/// A client-chosen name that is compared by its UTF-8 bytes.
///
/// Swift's `String` treats canonically equivalent Unicode as equal ("é" as one scalar or as two). To Kafka and its clients these are
/// different names, which identify different groups or members.
public struct Name: Hashable, Sendable {
    public let text: String

    @inlinable
    public init(_ text: String) { self.text = text }

    @inlinable
    public static func == (one: Name, other: Name) -> Bool { one.text.hasSameBytes(as: other.text) }

    @inlinable
    public func hash(into hasher: inout Hasher) {
        let isDone: Void? = text.utf8.withContiguousStorageIfAvailable { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
        if isDone == nil { for byte in text.utf8 { hasher.combine(byte) } }
    }
}

extension Name: Comparable {
    /// Orders by UTF-8 bytes, which is the same as by code points.
    public static func < (one: Name, other: Name) -> Bool { one.text.compareBytes(with: other.text) < 0 }
}

extension String {
    /// Compares the UTF-8 bytes. Unlike `==`, it distinguishes canonically equivalent strings.
    @inlinable
    public func hasSameBytes(as other: String) -> Bool {
        let isSame = utf8.withContiguousStorageIfAvailable { bytes in
            other.utf8.withContiguousStorageIfAvailable { bytes.count == $0.count && bytes.elementsEqual($0) }
        }
        return (isSame ?? nil) ?? utf8.elementsEqual(other.utf8)
    }
}
