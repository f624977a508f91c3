import Foundation

/// Runs the setup services of a Compose project: those whose completion the nodes' services wait for. A node is recreated without its
/// dependencies, which may be other nodes. It would then lack the files that a new release's setup creates.
package struct ComposeSetup {
    private struct Project: Decodable {
        struct Dependency: Decodable {
            var condition: String
        }

        struct Service: Decodable {
            var dependsOn: [String: Dependency]?

            enum CodingKeys: String, CodingKey { case dependsOn = "depends_on" }
        }

        var services: [String: Service]
    }

    private let compose: [String]

    package init(files: [String]) { compose = ["docker", "compose"] + files.flatMap { ["--file", $0] } }

    package func run(for nodes: [String], show: (String) -> Void) throws {
        let project = try JSONDecoder().decode(Project.self, from: output(of: ["config", "--format", "json"]))
        let dependencies = nodes.flatMap { project.services[$0]?.dependsOn ?? [:] }
        let setup = dependencies.filter { $0.value.condition == "service_completed_successfully" }.map(\.key)
        for service in Set(setup).sorted() where project.services[service] != nil {
            show("running the setup service \(service)")
            _ = try output(of: ["run", "--rm", "--no-deps", "-T", service])
        }
    }

    private func output(of arguments: [String]) throws -> Data {
        let process = Process()
        let pipe = Pipe()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = compose + arguments
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = pipe
        try process.run()
        let output = try pipe.fileHandleForReading.readToEnd() ?? Data()
        process.waitUntilExit()
        guard process.terminationStatus == 0 else {
            let line = (compose + arguments).joined(separator: " ")
            throw CommandRefusal("no node was restarted, because `\(line)` ended with status \(process.terminationStatus)")
        }
        return output
    }
}
