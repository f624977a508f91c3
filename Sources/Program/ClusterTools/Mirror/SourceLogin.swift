import Foundation
import HTTPFetch
package import KafkaClient
import NIOCore
import NIOHTTP1
package import NodeConfig
import TextCoding

extension ClientOptions {
    /// How a node connects to the source of a mirror.
    package init(source: SourceSettings) throws {
        self.init()
        clientID = "martlet-mirror"
        // Only the handshake and authentication use it. The mirror times its own requests.
        requestTimeout = .seconds(15)
        tls = try source.properties.dialler()
        guard let mechanism = source.mechanism else { return }
        let user = source.properties[.user] ?? source.oauth[.clientID] ?? "the token's user"
        login = ClientLogin(user: user, password: source.properties[.password] ?? "", mechanism: mechanism)
        login?.extensions = (source.oauth[.extensions] ?? "").split(separator: ",").map { $0.trimmingCharacters(in: .whitespaces) }
        guard let endpoint = source.oauth[.endpoint] else { return }
        let grant = try ClientCredentialsGrant(endpoint, source)
        login?.tokenSource = { try await grant.token() }
    }
}

/// Requests OAuth tokens for the connections of one link (RFC 6749, section 4.4). They share a token, and also a failure for a second.
private actor ClientCredentialsGrant {
    private let request: HTTPCall
    /// Without the path and the query, which may hold a secret.
    private let provider: String
    /// `until` is nil while the request is in flight.
    private var current: (token: Task<String, any Error>, until: ContinuousClock.Instant?)?

    init(_ endpoint: String, _ source: SourceSettings) throws {
        guard let url = URLComponents(string: endpoint), let host = url.host, ["http", "https"].contains(url.scheme) else {
            throw ConfigurationError("\(SourceSettings.OAuthKey.endpoint.rawValue) must be an http, https or file URL")
        }
        let tls = url.scheme == "https" ? try source.providerDialler() : nil
        let port = url.port ?? (tls == nil ? 80 : 443)
        let target = url.percentEncodedPath + (url.percentEncodedQuery.map { "?\($0)" } ?? "")
        var request = HTTPCall(target, host: host.filter { !"[]".contains($0) }, port: port, tls: tls, timeout: .seconds(5))
        let credentials = Data("\(source.oauth[.clientID] ?? ""):\(source.oauth[.secret] ?? "")".utf8).base64EncodedString()
        let scope = source.oauth[.scope].map { PercentEncoding.encode($0) }
        request.method = .POST
        request.headers = [
            "Authorization": "Basic \(credentials)", "Content-Type": "application/x-www-form-urlencoded", "Accept": "application/json",
        ]
        request.body = ByteBuffer(string: "grant_type=client_credentials" + (scope.map { "&scope=\($0)" } ?? ""))
        request.bytesMax = 1 << 20
        self.request = request
        provider = "the token endpoint at \(host):\(port)"
    }

    func token() async throws -> String {
        if let current, current.until.map({ .now < $0 }) ?? true { return try await current.token.value }
        let task = Task { try await requestToken() }
        current = (task, nil)
        return try await task.value
    }

    private func requestToken() async throws -> String {
        var reuse = Duration.seconds(1)
        defer { current?.until = .now + reuse }
        let response: HTTPCall.Response
        do { response = try await request.send() } catch { throw ConfigurationError("\(provider): \(error)") }
        guard response.status == 200 else {
            throw ConfigurationError("\(provider) returned status \(response.status): check the client id, the secret and the scope")
        }
        // The messages quote nothing from the response, which may hold a token.
        let fields: [String: Any]?
        do {
            fields = try JSONSerialization.jsonObject(with: Data(response.body.readableBytesView)) as? [String: Any]
        } catch {
            throw ConfigurationError("\(provider) did not return JSON")
        }
        guard let token = fields?["access_token"] as? String else { throw ConfigurationError("\(provider) returned no access_token") }
        // A connection re-authenticates after half of its token's remaining time, and must get a newer token then.
        if let seconds = fields?["expires_in"].flatMap({ Int32("\($0)") }) { reuse = .seconds(seconds) / 3 }
        return token
    }
}
