import ArgumentParser
import Foundation
import HTTPFetch
import NIOCore
import RecordFormats

/// The Helm chart's hooks learn with it what is running. Templates cannot, because a rollback does not render them again.
struct KubernetesRequest: AsyncParsableCommand {
    enum Verb: String, ExpressibleByArgument, CaseIterable {
        case get
        case apply
        case delete
    }

    static let configuration = CommandConfiguration(
        commandName: "kubernetes-request", abstract: "Get, apply or delete a Kubernetes resource.",
        discussion: """
            get prints the path and the value of each field, separated by a tab, or nothing if the resource does not exist. apply reads \
            the resource from standard input.

            EXAMPLES
              martlet kubernetes-request get /api/v1/namespaces/prod/pods --host kubernetes.default.svc --port 443 --credentials /api
            """,
        shouldDisplay: false)

    @Argument(help: "What to do.") var verb: Verb
    @Argument(help: "The resource's path in the API.") var path: String
    @OptionGroup var api: KubernetesOptions

    func validate() throws {
        guard path.hasPrefix("/") else { throw ValidationError("\(path): expected a path that begins with /") }
    }

    func run() async throws {
        let request = try makeRequest()
        let response: HTTPCall.Response
        do throws(HTTPCall.Failure) {
            response = try await request.send()
            if response.status == 404, verb != .apply { return }
            guard (200..<300).contains(response.status) else { throw .other("status \(response.status): \(response.text)") }
        } catch {
            throw HTTPCall.Failure.other("cannot \(verb.rawValue) \(path) in Kubernetes: \(error)")
        }
        guard verb == .get else { return }
        let resource = try JSONValue(parsing: ArraySlice(response.body.readableBytesView))
        Console.document(Self.fields(of: resource, at: "").joined(separator: "\n"))
    }

    private func makeRequest() throws -> HTTPCall {
        switch verb {
        case .get:
            return try api.request(path)
        case .apply:
            var request = try api.request("\(path)?fieldManager=martlet&force=true")
            request.method = .PATCH
            request.headers.add(name: "Content-Type", value: "application/apply-patch+yaml")
            request.body = ByteBuffer(bytes: try FileHandle.standardInput.readToEnd() ?? Data())
            return request
        case .delete:
            // Otherwise a Job's pods would keep running.
            var request = try api.request("\(path)?propagationPolicy=Background")
            request.method = .DELETE
            return request
        }
    }

    /// One line for each line of each value. A list's element goes by its name or type if it has one, and otherwise by its index.
    private static func fields(of value: JSONValue, at path: String) -> [String] {
        switch value {
        case .literal(let text), .string(let text):
            return text.split(whereSeparator: \.isNewline).map { "\(path)\t\($0)" }
        case .object(let members):
            return members.filter { $0.name != "managedFields" }.flatMap { fields(of: $0.value, at: "\(path).\($0.name)") }
        case .array(let items):
            return items.enumerated().flatMap { index, item in
                let name: JSONValue? = item["metadata"]?["name"] ?? item["name"] ?? item["type"]
                return fields(of: item, at: "\(path).\(name?.string ?? String(index))")
            }
        }
    }
}
