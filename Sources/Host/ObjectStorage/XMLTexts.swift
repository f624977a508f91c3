import CExpat
import NIOCore

/// The texts of the elements of an XML document, parsed by expat. Namespaces and attributes are ignored.
///
/// Parsing stops at a document type declaration. A document therefore cannot define entities, or refer to external ones.
struct XMLTexts {
    /// Whether the whole document is well-formed. If it is not, only the elements that end before the error are present.
    let isComplete: Bool
    private let elements: [Builder.Element]

    init(_ document: ByteBuffer) {
        let builder = Builder()
        // Some stores send whitespace to keep the connection alive, which XML does not allow before its declaration.
        isComplete = builder.parse(ByteBuffer(document.readableBytesView.drop(while: Self.isSpace)))
        elements = builder.elements
    }

    /// The exact texts of the elements at a path from the root, in document order.
    func all(_ path: String...) -> [String] { elements.filter { $0.path == path }.map { String(decoding: $0.text, as: UTF8.self) } }

    /// The text of the first element whose path ends with this name, without surrounding whitespace.
    func first(named name: String) -> String? {
        guard var text = elements.first(where: { $0.path.last == name })?.text.drop(while: Self.isSpace) else { return nil }
        while text.last.map(Self.isSpace) == true { text.removeLast() }
        return String(decoding: text, as: UTF8.self)
    }

    static func isSpace(_ byte: UInt8) -> Bool { byte == 0x20 || byte == 0x09 || byte == 0x0A || byte == 0x0D }

    /// Receives expat's callbacks.
    private final class Builder {
        struct Element {
            var path: [String]
            var text: [UInt8] = []
        }

        /// Deeper documents are rejected. S3's have four levels.
        private static let depthMax = 16
        /// Expat puts it between an element's namespace and its local name.
        private static let separator: Character = "\n"

        private(set) var elements: [Element] = []
        private var open: [Element] = []
        private let parser = XML_ParserCreateNS(nil, XML_Char(Builder.separator.utf8.first!))

        deinit { XML_ParserFree(parser) }

        /// - Returns: whether the document is well-formed.
        func parse(_ document: ByteBuffer) -> Bool {
            guard let parser, let length = Int32(exactly: document.readableBytes) else { return false }
            XML_SetUserData(parser, Unmanaged.passUnretained(self).toOpaque())
            XML_SetStartDoctypeDeclHandler(parser) { builder, _, _, _, _ in Builder.from(builder).stop() }
            XML_SetStartElementHandler(parser) { builder, name, _ in Builder.from(builder).begin(name.map { String(cString: $0) } ?? "") }
            XML_SetEndElementHandler(parser) { builder, _ in Builder.from(builder).end() }
            XML_SetCharacterDataHandler(parser) { builder, text, count in
                Builder.from(builder).append(UnsafeRawBufferPointer(start: text, count: Int(count)))
            }
            return document.withUnsafeReadableBytes { bytes in
                XML_Parse(parser, bytes.baseAddress?.assumingMemoryBound(to: CChar.self), length, 1) == XML_STATUS_OK
            }
        }

        private static func from(_ userData: UnsafeMutableRawPointer?) -> Builder { Unmanaged.fromOpaque(userData!).takeUnretainedValue() }

        private func stop() { XML_StopParser(parser, 0) }

        private func begin(_ name: String) {
            let localName = String(name.split(separator: Self.separator).last ?? "")
            open.append(Element(path: (open.last?.path ?? []) + [localName]))
            if open.count > Self.depthMax { stop() }
        }

        private func append(_ text: UnsafeRawBufferPointer) {
            if !open.isEmpty { open[open.count - 1].text += text }
        }

        private func end() {
            if let element = open.popLast() { elements.append(element) }
        }
    }
}
