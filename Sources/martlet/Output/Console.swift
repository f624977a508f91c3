import ArgumentParser
import ClusterTools
import Foundation

/// Standard output.
enum Console {
    private static let layout = "\n\t"

    static func line(_ text: String) { write(Data((text.plain(keeping: layout) + "\n").utf8)) }

    /// Writes to standard error, for anything that is not the command's result.
    static func note(_ text: String) {
        // A failure to write to standard error cannot be reported anywhere.
        do { try FileHandle.standardError.write(contentsOf: Data((text.plain(keeping: layout) + "\n").utf8)) } catch { return }
    }

    /// One line of JSON with its keys in order of name.
    static func json(_ value: some Encodable) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        line(String(decoding: try encoder.encode(value), as: UTF8.self))
    }

    /// Writes all bytes. If the reader has closed the pipe (`| head`), the program ends by SIGPIPE, as other tools do.
    static func write(_ bytes: Data) {
        do {
            try FileHandle.standardOutput.write(contentsOf: bytes)
        } catch {
            if ErrorText.systemCode(of: error) == EPIPE {
                signal(SIGPIPE, SIG_DFL)
                raise(SIGPIPE)
            }
            note("standard output cannot be written: \(ErrorText.cause(of: error))")
            exit(1)
        }
    }

    /// Prints a table. Each column is as wide as its widest cell.
    static func table(_ heads: [String], _ rows: [[String]]) {
        for text in TextLayout.table(heads, rows) { line(text) }
    }
}

/// The format of a command's output.
enum OutputFormat: String, ExpressibleByArgument, CaseIterable {
    /// For people.
    case table
    /// For programs: one JSON value, or one a line.
    case json
}
