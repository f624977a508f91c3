import Environment
import Foundation

/// Reads the files that people write for Martlet: settings, offsets, tokens. ``WrittenText`` decodes them all.
package enum TextFile {
    /// A larger file of settings is refused: somebody has named the wrong file.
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
            if count == 0 { return WrittenText.decode(bytes) }
            bytes += part[..<count]
            guard bytes.count <= bytesMax else { throw FileProblem(description: "it is larger than \(ByteSize(bytes: bytesMax))") }
        }
    }
}
