import ArgumentParser
import ClusterTools
import DisplayText
import Foundation
import NodeConfig

/// Standard output.
enum Console {
    /// Standard output cannot be written.
    struct Failure: Error {
        var cause: any Error

        /// If the reader has closed the pipe (`| head`), the program ends by SIGPIPE, as other tools do.
        func endProgram() -> Never {
            if ErrorText.systemCode(of: cause) == EPIPE {
                signal(SIGPIPE, SIG_DFL)
                raise(SIGPIPE)
            }
            Console.note("standard output cannot be written: \(ErrorText.cause(of: cause))")
            exit(1)
        }
    }

    static let receipts = Variables.ofProcess[Variables.outputReceipts].flatMap { Int32($0) }

    /// Prints exactly one line. Line breaks and other control characters are escaped, because they may come from a client's name.
    static func line(_ text: String) { lines([text]) }

    static func lines(_ texts: [String]) { write(Data(texts.map { $0.plain() + "\n" }.joined().utf8)) }

    /// Prints one line of fields that tabs separate.
    static func fields(_ texts: [String]) { write(Data((texts.map { $0.plain() }.joined(separator: "\t") + "\n").utf8)) }

    /// Prints text with its line breaks and tabs. Any name in it must be a `ShownName`, or be escaped otherwise.
    static func document(_ text: String) { write(Data((text.plain(keeping: "\n\t") + "\n").utf8)) }

    /// Writes exactly one line to standard error, for anything that is not the command's result.
    static func note(_ text: String) { writeNote(text.plain()) }

    /// Like ``document(_:)``, for standard error.
    static func noteDocument(_ text: String) { writeNote(text.plain(keeping: "\n\t")) }

    private static func writeNote(_ text: String) {
        // A failure to write to standard error cannot be reported anywhere.
        do { try FileHandle.standardError.write(contentsOf: Data((text + "\n").utf8)) } catch { return }
    }

    /// One line of JSON with its keys in order of name.
    static func json(_ value: some Encodable) throws {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        line(String(decoding: try encoder.encode(value), as: UTF8.self))
    }

    /// Writes all bytes, or ends the program.
    static func write(_ bytes: Data) {
        if let failure = Self.failure(writing: bytes) { failure.endProgram() }
    }

    /// Writes all bytes, for a command that must clean up before it ends. Nil if that succeeds.
    static func failure(writing bytes: Data) -> Failure? {
        do {
            try FileHandle.standardOutput.write(contentsOf: bytes)
            if let receipts { try awaitReceipts(for: bytes.count, from: FileHandle(fileDescriptor: receipts)) }
            return nil
        } catch {
            return Failure(cause: error)
        }
    }

    /// Docker accepts a container's output even if nobody reads it, and a consumer would then commit those records. Each receipt is a line
    /// with a number of bytes that were passed on. The receipts end when the reader has closed the pipe.
    private static func awaitReceipts(for count: Int, from receipts: FileHandle) throws {
        var unconfirmed = count
        var line: [UInt8] = []
        while unconfirmed > 0 {
            guard let byte = try receipts.read(upToCount: 1)?.first else { throw NSError(domain: NSPOSIXErrorDomain, code: Int(EPIPE)) }
            guard byte == UInt8(ascii: "\n") else {
                line.append(byte)
                continue
            }
            guard let confirmed = UInt32(String(decoding: line, as: UTF8.self)) else {
                throw NSError(domain: NSPOSIXErrorDomain, code: Int(EBADMSG))
            }
            unconfirmed -= Int(confirmed)
            line = []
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
