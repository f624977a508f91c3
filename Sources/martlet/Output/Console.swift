import ArgumentParser
import ClusterTools
import Foundation

/// Standard output.
enum Console {
    private static let layout = "\n\t"

    static func line(_ text: String) { write(Data((text.plain(keeping: layout) + "\n").utf8)) }

    /// Standard error: what is no result.
    static func note(_ text: String) {
        // Where it cannot be written there is nobody to tell.
        do { try FileHandle.standardError.write(contentsOf: Data((text.plain(keeping: layout) + "\n").utf8)) } catch { return }
    }

    /// One line of JSON with its keys in order of name.
    static func json(_ value: some Encodable) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        line(String(decoding: try encoder.encode(value), as: UTF8.self))
    }

    /// Writes all of it. Who reads may have had enough (`| head`): then the program ends as others do, by the signal.
    static func write(_ bytes: Data) {
        do {
            try FileHandle.standardOutput.write(contentsOf: bytes)
        } catch {
            let cause = (error as NSError).userInfo[NSUnderlyingErrorKey] as? NSError
            if cause?.code == Int(EPIPE) {
                signal(SIGPIPE, SIG_DFL)
                raise(SIGPIPE)
            }
            note("standard output cannot be written: \(error)")
            exit(1)
        }
    }

    /// Columns as wide as their widest cell; numbers are up to the caller.
    static func table(_ heads: [String], _ rows: [[String]]) {
        for text in TextLayout.table(heads, rows) { line(text) }
    }
}

/// How a command tells what it found.
enum OutputFormat: String, ExpressibleByArgument, CaseIterable {
    /// For people.
    case table
    /// For programs: one JSON value, or one a line.
    case json
}
