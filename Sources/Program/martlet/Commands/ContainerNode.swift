import ArgumentParser
import Foundation
import NodeConfig
import Platform

/// The `martlet serve` process of this container. A health check inherits neither its flags nor the variables that a start script exports,
/// so it reads both from `/proc`.
enum ContainerNode {
    /// The node's options. Changes to its working directory, where its relative paths start.
    ///
    /// - Returns: nil outside the container image, and if no node runs or this user may not inspect it.
    static func options() throws -> ServeOptions? {
        guard Variables.ofProcess[Variables.containerDefaults] != nil, let own = identity(of: "/proc/self") else { return nil }
        for id in try FileManager.default.contentsOfDirectory(atPath: "/proc").compactMap({ Int32($0) }).sorted() {
            let process = "/proc/\(id)"
            guard identity(of: process) == own, let words = try strings(in: ProcessArguments.path(of: process))?.dropFirst(),
                words.first == "serve",
                let variables = try strings(in: "\(process)/environ"), chdir("\(process)/cwd") == 0
            else { continue }
            let serve = try Serve.parse(Array(words.dropFirst()))
            let pairs = variables.map { (String($0.prefix { $0 != "=" }), String($0.drop { $0 != "=" }.dropFirst())) }
            let environment = Variables.meant(Dictionary(pairs) { first, _ in first })
            return try ServeOptions.gather(config: serve.config, flags: serve.flags, environment: environment)
        }
        return nil
    }

    /// The inodes of a process's program and mount namespace. Containers may see each other's processes.
    private static func identity(of process: String) -> [UInt]? {
        var program = stat()
        var namespace = stat()
        guard stat("\(process)/exe", &program) == 0, stat("\(process)/ns/mnt", &namespace) == 0 else { return nil }
        return [UInt(program.st_ino), UInt(namespace.st_ino)]
    }

    /// Nil if the process has ended.
    private static func strings(in path: String) throws -> [String]? {
        try FileHandle(forReadingAtPath: path)?.readToEnd()?.split(separator: 0, omittingEmptySubsequences: false).dropLast().map {
            String(decoding: $0, as: UTF8.self)
        }
    }
}
