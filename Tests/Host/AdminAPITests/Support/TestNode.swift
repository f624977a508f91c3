import AllFeatures
import Environment
import Foundation
import Logging
import NIOCore
import NIOHTTP1
import NIOPosix
import Node
import Platform
import Testing

@testable import AdminAPI

/// A whole node on this machine, asked without HTTP.
final class TestNode: Sendable {
    let router: AdminRouter
    let logLevel = LogThreshold(.info)
    private let cores = EventLoopCores(count: 2)
    private let directory: String
    private static let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    /// Not opened yet.
    init(access: AdminAccess = AdminAccess()) throws {
        directory = FileManager.default.temporaryDirectory.appendingPathComponent("martlet-admin-\(UUID().uuidString)").path
        var configuration = AdminServer.Configuration(
            host: "127.0.0.1", port: 0, version: "1.2.3", logLevel: logLevel, reported: MetricRegistry())
        configuration.access = access
        router = AdminRouter(configuration, loop: MultiThreadedEventLoopGroup.singleton.next())
    }

    func open() async throws {
        let disk = try PosixDisk(directory: directory)
        let environment = MachineEnvironment(disk: disk, cores: cores, logger: Self.logger)
        let node = try Node(NodeConfiguration(), features: allFeatures, environment: environment)
        try await cores.start { try node.makeCore($0) }
        router.runs(node, on: cores)
    }

    func letClientsIn() throws { router.letsClientsIn(InSyncCheck(try #require(router.stage.running).node)) }

    func ask(
        _ path: String, _ method: HTTPMethod = .GET, body: String = "", isLocal: Bool = true, token: String? = nil
    ) async -> (status: Int, text: String) {
        var request = AdminRequest(method, path, isLocal: isLocal)
        request.authorization = token.map { "Bearer \($0)" }
        request.body = ByteBuffer(string: body)
        do {
            let response = try await router.answer(request).get()
            return (Int(response.status.code), String(buffer: response.body))
        } catch {
            return (0, "\(error)")
        }
    }

    func close() async throws {
        try await cores.shutdown()
        if FileManager.default.fileExists(atPath: directory) { try FileManager.default.removeItem(atPath: directory) }
    }
}
