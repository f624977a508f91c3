import Environment
import Foundation
import TextCoding

/// Reads the files that people write for Martlet: settings, offsets, tokens. ``WrittenText`` decodes them all.
package enum TextFile {
    /// A larger settings file is rejected, because it is probably the wrong file.
    package static let settingsBytesMax = 1 << 20

    package static func read(_ path: String, bytesMax: Int = settingsBytesMax) throws(FileProblem) -> String {
        if let problem = FileProblem(path) { throw problem }
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .system(errno) }
        defer { close(descriptor) }
        return try read(descriptor, bytesMax)
    }

    package static func readStandardInput(bytesMax: Int) throws(FileProblem) -> String { try read(STDIN_FILENO, bytesMax) }

    private static func read(_ descriptor: Int32, _ bytesMax: Int) throws(FileProblem) -> String {
        var bytes: [UInt8] = []
        var part = [UInt8](repeating: 0, count: 65536)
        while true {
            let count = Foundation.read(descriptor, &part, part.count)
            if count < 0 {
                if errno == EINTR { continue }
                throw .system(errno)
            }
            if count == 0 { break }
            bytes += part[..<count]
            guard bytes.count <= bytesMax else { throw FileProblem(description: "it is larger than \(ByteSize(bytes: bytesMax))") }
        }
        do { return try WrittenText.decode(bytes) } catch { throw FileProblem(description: error.description) }
    }
}

/// Extracts a password from a file or from typed input. The password is the first line.
package enum PasswordText {
    package static func read(_ path: String) throws(FileProblem) -> String {
        let text: String
        do throws(FileProblem) {
            text = try TextFile.read(path)
        } catch {
            throw FileProblem(description: "\(path) cannot be read: \(error)")
        }
        return try firstLine(of: text, from: path)
    }

    /// - Parameter source: where the text came from, for the error message.
    package static func firstLine(of text: String, from source: String) throws(FileProblem) -> String {
        let line = text.split(whereSeparator: \.isNewline).first.map(String.init) ?? ""
        guard !line.isEmpty else { throw FileProblem(description: "no password was read from \(source)") }
        guard WrittenText.isReadable(line), !line.utf8.contains(0) else {
            throw FileProblem(description: "the password from \(source) is not UTF-8: save it in that encoding")
        }
        // Standard input is not decoded as a file is, so it still has its byte-order mark.
        return String(decoding: WrittenText.withoutMark(Array(line.utf8)[...]), as: UTF8.self)
    }
}
