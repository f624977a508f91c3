public import NIOCore

/// A checked cursor over the bytes of one frame.
///
/// ``open(_:arrayBytesMax:_:)`` creates one per frame. Every read checks the remaining bytes and throws ``ProtocolError``: no input causes
/// a trap, or an allocation for more than the frame can contain. Integers are big-endian. Byte fields are returned as slices that retain
/// the whole frame, so copy any that are kept for long.
public struct WireReader: ~Copyable {
    /// The frame's first readable byte. Valid only inside ``open(_:arrayBytesMax:_:)``.
    @usableFromInline let base: UnsafeRawPointer
    /// The offset of the next byte to read.
    @usableFromInline var position: Int
    /// The offset after the last readable byte: the end of the frame, or of the open tagged field.
    @usableFromInline var end: Int
    /// The frame, to slice byte fields from.
    let frame: ByteBuffer
    /// The remaining memory budget for decoded arrays, in bytes.
    var arrayBytesLeft: Int
    /// There are no limits unless the caller sets them before reading.
    public var limits = DecodingLimits()
    /// Elements of the arrays and tagged sections so far.
    private var elements = 0

    @usableFromInline
    init(base: UnsafeRawPointer, frame: ByteBuffer, arrayBytesMax: Int) {
        self.base = base
        self.position = 0
        self.end = frame.readableBytes
        self.frame = frame
        self.arrayBytesLeft = arrayBytesMax
    }

    /// The default memory budget for the arrays of one frame: 16 MiB plus eight times the frame's size, at most 256 MiB.
    ///
    /// An element may take one byte on the wire and hundreds in memory. The budget keeps a frame of such elements from exhausting memory.
    public static func arrayBytesMaxDefault(frameBytes: Int) -> Int {
        frameBytes >= 30 << 20 ? 256 << 20 : (16 << 20) + 8 * frameBytes
    }

    /// Reads the readable bytes of `frame` with `body`.
    ///
    /// - Parameter arrayBytesMax: the memory budget for decoded arrays, in bytes. Exceeding it throws ``ProtocolError/tooMuchMemory``.
    @inlinable
    public static func open<Value>(
        _ frame: ByteBuffer, arrayBytesMax: Int? = nil, _ body: (inout WireReader) throws(ProtocolError) -> Value
    ) throws(ProtocolError) -> Value {
        let limit = arrayBytesMax ?? arrayBytesMaxDefault(frameBytes: frame.readableBytes)
        let result = frame.withUnsafeReadableBytes { bytes -> Result<Value, ProtocolError> in
            // An empty buffer may have no address. The placeholder is never dereferenced, because the frame has no bytes to read.
            let base = bytes.baseAddress ?? UnsafeRawPointer(bitPattern: 16)!
            var reader = WireReader(base: base, frame: frame, arrayBytesMax: limit)
            do throws(ProtocolError) {
                return .success(try body(&reader))
            } catch {
                return .failure(error)
            }
        }
        return try result.get()
    }

    /// Bytes not yet read.
    public var bytesLeft: Int { end - position }

    /// Throws unless everything was read.
    public func finish() throws(ProtocolError) {
        if position != end { throw .trailingBytes(end - position) }
    }

    /// Counts the elements of an array or a tagged section against ``limits``.
    mutating func countElements(_ count: Int) throws(ProtocolError) {
        guard count <= limits.arrayElementsMax else { throw .tooMuchMemory }
        elements += count
        guard elements <= limits.elementsMax else { throw .tooMuchMemory }
    }

    /// Advances by `count` bytes and returns the offset of the first of them.
    @inlinable
    mutating func take(_ count: Int) throws(ProtocolError) -> Int {
        let start = position
        // `count` may be any number; the subtraction cannot overflow, since both sides lie within the frame.
        guard count >= 0, end - start >= count else { throw .truncated }
        position = start &+ count
        return start
    }
}
