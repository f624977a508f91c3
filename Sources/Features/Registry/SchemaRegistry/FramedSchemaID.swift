/// The schema id that a serializer writes before a key or a value, or into a header.
enum FramedSchemaID: Hashable, CustomStringConvertible {
    case number(Int32)
    case guid(SchemaGUID)

    /// nil if the bytes do not begin with a schema id.
    @inline(__always)
    init?(_ framed: UnsafeRawBufferPointer) {
        if framed.count >= 5, framed[0] == 0 {
            self = .number(Int32(bigEndian: framed.loadUnaligned(fromByteOffset: 1, as: Int32.self)))
        } else if framed.count >= 17, framed[0] == 1 {
            self = .guid(SchemaGUID(bytes: framed[1..<17]))
        } else {
            return nil
        }
    }

    /// The bytes of the id, with the magic byte before it.
    var size: Int { if case .number = self { 5 } else { 17 } }

    var description: String {
        switch self {
        case .number(let number): "\(number)"
        case .guid(let guid): "\(guid)"
        }
    }
}
