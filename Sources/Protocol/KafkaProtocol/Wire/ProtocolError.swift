/// An error in decoding bytes from the wire, or in encoding a value.
///
/// A decoding error is the peer's fault, and the connection that sent the bytes is closed.
public enum ProtocolError: Error, Hashable, Sendable {
    /// The frame ends before the field does.
    case truncated
    /// A length or count that is negative or too large for its encoding, or a string longer than ``DecodingLimits/stringBytesMax``.
    case invalidLength(Int)
    /// A count of elements that the rest of the frame cannot hold.
    case tooManyElements(Int)
    /// The decoded arrays would need more memory than the reader may use (``WireReader/arrayBytesMaxDefault(frameBytes:)``), or have more
    /// elements than its ``DecodingLimits`` allow.
    case tooMuchMemory
    /// A null in a field that is not nullable in this version.
    case unexpectedNull
    /// A string that is not UTF-8, and is longer than ``DecodingLimits/stringBytesMax`` once its invalid bytes are replaced.
    case invalidUTF8
    /// A varint with more bytes or bits than its type allows.
    case varintTooLong
    /// The leading byte of a nullable struct is neither -1 nor 1.
    case invalidMarker(Int8)
    /// A tagged field is shorter than its announced size.
    case tagSizeMismatch
    /// Bytes are left after the message's last field.
    case trailingBytes(Int)
    /// An API that this program does not know.
    case unknownApiKey(Int16)
    /// A version that the message does not have.
    case unsupportedVersion(Int16)
    /// A value that its encoding cannot represent, for example a string of more than 32,767 bytes in a non-flexible version.
    case unwritable
}
