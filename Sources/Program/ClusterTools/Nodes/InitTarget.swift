import Environment
import Foundation
import HTTPFetch
import NIOHTTP1
package import Node
package import NodeConfig
package import TransportSecurity

/// A way for `martlet cluster init` to reach a node.
package protocol InitTarget {
    /// Asks the node for one attempt to bootstrap a cluster. A later call may be the first to show the result.
    func request() async throws -> InitStatus
}

/// Reaches the node through its data directory.
package struct DirectoryInitTarget: InitTarget {
    private let directory: String

    /// A waiting node looks for a request much more often than this.
    private static let responseTime: Duration = .milliseconds(200)

    package init(directory: String) { self.directory = directory }

    package func request() async throws -> InitStatus {
        var isDirectory: ObjCBool = true
        let exists = FileManager.default.fileExists(atPath: directory, isDirectory: &isDirectory)
        guard !exists || isDirectory.boolValue else { throw CommandRefusal("\(directory) is not a directory") }
        let hint = exists ? "" : ", which does not exist: check --data-dir"
        let absent = InitStatus(.waiting, "no node is running on the data directory \(directory)\(hint)")
        guard let own = try read(DirectoryIdentity.path).flatMap(DirectoryIdentity.parse) else { return absent }
        if let cluster = try read(ClusterIdentity.path).flatMap(ClusterIdentity.init(text:)) {
            return InitStatus(of: own.voter, in: cluster)
        }
        let request = "\(directory)/\(InitStatus.requestPath)"
        guard FileManager.default.createFile(atPath: request, contents: nil) else {
            throw CommandRefusal("\(request) cannot be created: run the command as the node's user, or as root")
        }
        try await Task.sleep(for: Self.responseTime)
        guard unlink(request) != 0 else { return absent }
        return try read(InitStatus.path).flatMap(InitStatus.init(text:)) ?? .starting
    }

    /// Nil if the file does not exist.
    private func read(_ name: String) throws -> String? {
        let path = "\(directory)/\(name)"
        do {
            return try String(contentsOfFile: path, encoding: .utf8)
        } catch CocoaError.fileReadNoSuchFile {
            return nil
        } catch CocoaError.fileReadNoPermission {
            throw CommandRefusal("\(path) cannot be read: run the command as the node's user, or as root")
        } catch {
            throw CommandRefusal("\(path) cannot be read: \(error.localizedDescription)")
        }
    }
}

/// Reaches the node through its admin port.
package struct AdminInitTarget: InitTarget {
    private let address: HostPort
    private let call: HTTPCall

    package init(address: HostPort, token: String, tls: TLSDialler?) {
        var call = HTTPCall("/init", host: address.host, port: Int(address.port), tls: tls, timeout: .seconds(10))
        call.method = .POST
        call.headers.add(name: "Authorization", value: "Bearer \(token)")
        self.address = address
        self.call = call
    }

    package func request() async throws -> InitStatus {
        let response: HTTPCall.Response
        do throws(HTTPCall.Failure) {
            response = try await call.send()
        } catch {
            let failure = "the request to the admin port at \(address) failed: \(error)"
            // The node may be about to start.
            guard case .cannotConnect = error else { throw HTTPCall.Failure.other(failure) }
            return InitStatus(.waiting, failure)
        }
        let reason = response.text.prefix { !$0.isNewline }
        return InitStatus(text: response.text) ?? InitStatus(.refused, "\(address) responds with status \(response.status): \(reason)")
    }
}
