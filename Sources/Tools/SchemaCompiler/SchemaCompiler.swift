import Foundation
import SchemaModel

/// `schema-compiler [--check] [--calls] SCHEMAS OUTPUT`: generates the message types and the codecs that the schemas describe.
///
/// With `--calls`, the schemas describe calls between nodes. With `--check`, it writes nothing, and fails if any file in OUTPUT differs.
@main
struct SchemaCompiler {
    struct Failure: Error, CustomStringConvertible {
        var description: String
    }

    static func main() {
        var arguments = Array(CommandLine.arguments.dropFirst())
        let isCheck = arguments.first == "--check"
        if isCheck { arguments.removeFirst() }
        let isCalls = arguments.first == "--calls"
        if isCalls { arguments.removeFirst() }
        guard arguments.count == 2 else { return exit(2, "usage: schema-compiler [--check] [--calls] SCHEMAS OUTPUT") }
        do {
            let files = try isCalls ? compileCalls(directory: arguments[0]) : compile(directory: arguments[0])
            if isCheck {
                try check(files, against: arguments[1], arguments: (isCalls ? ["--calls"] : []) + arguments)
            } else {
                try write(files, to: arguments[1])
            }
        } catch {
            exit(1, "schema-compiler: \(error)")
        }
    }

    /// The source files by their paths below the output directory.
    private static func compile(directory: String) throws -> [String: String] {
        var files: [String: String] = [:]
        var messages: [MessageSchema] = []
        for name in try FileManager.default.contentsOfDirectory(atPath: directory).sorted() where name.hasSuffix(".schema") {
            let text = try String(contentsOfFile: directory + "/" + name, encoding: .utf8)
            do {
                if try LayoutParser.reads(text) {
                    let file = try LayoutParser(text)
                    let path = name.replacingOccurrences(of: ".schema", with: ".swift")
                    files[path] = LayoutEmitter.source(of: file.layouts, imports: file.imports, origin: name)
                    continue
                }
                for message in try SchemaParser.parse(text) {
                    messages.append(message)
                    // Headers are written by hand, in KafkaProtocol, since they must be readable before the message is known.
                    if message.kind == .header { continue }
                    files["\(folder(message))/\(message.name).swift"] = MessageEmitter.source(of: message, origin: name)
                }
            } catch {
                throw Failure(description: "\(directory)/\(name): \(error)")
            }
        }
        if files.isEmpty { throw Failure(description: "no schemas in \(directory)") }
        if !messages.isEmpty { files["MessageTable.swift"] = TableEmitter.source(of: messages) }
        return files
    }

    private static func compileCalls(directory: String) throws -> [String: String] {
        var files: [String: String] = [:]
        var definitions: [CallDefinition] = []
        for name in try FileManager.default.contentsOfDirectory(atPath: directory).sorted() where name.hasSuffix(".schema") {
            let text = try String(contentsOfFile: directory + "/" + name, encoding: .utf8)
            do {
                let schema = try CallSchema(text)
                definitions += schema.definitions
                files[name.replacingOccurrences(of: ".schema", with: ".swift")] = CallEmitter.source(of: schema, origin: name)
            } catch {
                throw Failure(description: "\(directory)/\(name): \(error)")
            }
        }
        if files.isEmpty { throw Failure(description: "no schemas in \(directory)") }
        files["AllPeerRequests.swift"] = try CallEmitter.table(of: definitions)
        return files
    }

    private static func folder(_ message: MessageSchema) -> String {
        switch message.kind {
        case .request: "Requests"
        case .response: "Responses"
        case .header, .data: "Data"
        }
    }

    private static func write(_ files: [String: String], to directory: String) throws {
        for path in existing(in: directory) where files[path] == nil {
            try FileManager.default.removeItem(atPath: directory + "/" + path)
        }
        for (path, source) in files.sorted(by: { $0.key < $1.key }) {
            let target = directory + "/" + path
            // Keep the modification time of an unchanged file, to avoid a rebuild.
            if let old = FileManager.default.contents(atPath: target), old == Data(source.utf8) { continue }
            let folder = (target as NSString).deletingLastPathComponent
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
            try Data(source.utf8).write(to: URL(fileURLWithPath: target))
            print("wrote \(target)")
        }
    }

    private static func check(_ files: [String: String], against directory: String, arguments: [String]) throws {
        var differences: [String] = []
        for (path, source) in files.sorted(by: { $0.key < $1.key }) {
            guard let old = FileManager.default.contents(atPath: directory + "/" + path) else {
                differences.append("missing: \(path)")
                continue
            }
            if old == Data(source.utf8) { continue }
            let was = lines(String(decoding: old, as: UTF8.self))
            let new = lines(source)
            let first = zip(was, new).enumerated().first { $0.element.0 != $0.element.1 }?.offset ?? min(was.count, new.count)
            differences.append("differs: \(path), from line \(first + 1) on (has \(was.count) lines, should have \(new.count))")
        }
        for path in existing(in: directory) where files[path] == nil { differences.append("not from any schema: \(path)") }
        if differences.isEmpty { return print("\(files.count) files match the schemas") }
        differences.append("run: scripts/swift run schema-compiler " + arguments.joined(separator: " "))
        throw Failure(description: differences.joined(separator: "\n"))
    }

    private static func lines(_ text: String) -> [Substring] { text.split(separator: "\n", omittingEmptySubsequences: false) }

    /// The Swift files below the directory, sorted.
    private static func existing(in directory: String) -> [String] {
        (FileManager.default.subpaths(atPath: directory) ?? []).filter { $0.hasSuffix(".swift") }.sorted()
    }

    private static func exit(_ status: Int32, _ message: String) {
        FileHandle.standardError.write(Data((message + "\n").utf8))
        Foundation.exit(status)
    }
}
