import Environment
import Foundation
import NIOCore
import NIOHTTP1
import Synchronization
import TextCoding

/// Caches a source's credentials, and renews them before they expire. Any thread may call it, and may block.
final class CredentialProvider: Sendable {
    private struct State {
        var issued: Result<IssuedCredentials, ObjectStoreError>?
        var loadedAt = Instant.origin
        var renewAt = Instant.origin
    }

    /// Temporary credentials are renewed this long before they expire, or after half of their lifetime if that is later.
    private static let margin: Duration = .seconds(300)
    /// The shortest time between two loads. A file is read this often.
    private static let pause: Duration = .seconds(1)
    /// After a failed renewal, the old credentials serve this long until the next attempt.
    private static let renewalPause: Duration = .seconds(30)

    /// Nil if the source has no file.
    let file: CredentialFile?
    private let loader: CredentialLoader
    private let clock: any Environment.Clock
    /// Held during a load, so that concurrent requests share one.
    private let state: Mutex<State>

    init(_ source: CredentialSource, transport: any StoreTransport, clock: any Environment.Clock) {
        file = CredentialFile(source)
        loader = CredentialLoader(source: source, transport: transport)
        self.clock = clock
        var initial = State()
        if case .file(_, _, let credentials) = source { initial.issued = .success(IssuedCredentials(credentials: credentials)) }
        state = Mutex(initial)
    }

    /// - Parameter rejected: credentials that the store has just rejected. They are renewed early.
    func credentials(replacing rejected: StoreCredentials? = nil) throws(ObjectStoreError) -> StoreCredentials {
        try state.withLock { state -> Result<IssuedCredentials, ObjectStoreError> in
            guard let issued = state.issued, clock.now < state.renewAt else { return load(&state) }
            guard case .success(let held) = issued else { return issued }
            let isUnusable = held.credentials == rejected || !held.isValid(at: clock.wallTime)
            return isUnusable && clock.now - state.loadedAt >= Self.pause ? load(&state) : issued
        }.get().credentials
    }

    private func load(_ state: inout State) -> Result<IssuedCredentials, ObjectStoreError> {
        var issued: Result<IssuedCredentials, ObjectStoreError>
        var pause = Self.pause
        do throws(ObjectStoreError) {
            let loaded = try loader.load()
            issued = .success(loaded)
            if let expires = loaded.expires {
                let lifetime = Duration.milliseconds(expires.milliseconds - clock.wallTime.milliseconds)
                pause = max(Self.pause, lifetime - Self.margin, lifetime / 2)
            }
        } catch {
            issued = .failure(error)
            // A file may be half written, and a service briefly down. The error shows if the old credentials expire.
            if case .success(let held)? = state.issued, held.isValid(at: clock.wallTime) {
                issued = .success(held)
                if held.expires != nil { pause = Self.renewalPause }
            }
        }
        state = State(issued: issued, loadedAt: clock.now, renewAt: clock.now + pause)
        return issued
    }
}

private struct IssuedCredentials: Sendable {
    var credentials: StoreCredentials
    var expires: WallTime?

    func isValid(at time: WallTime) -> Bool { expires.map { time < $0 } ?? true }
}

/// Gets credentials from their source. Blocks.
private struct CredentialLoader: Sendable {
    let source: CredentialSource
    let transport: any StoreTransport

    /// The response of the container and instance endpoints.
    private struct Document: Decodable {
        var keyID: String
        var secret: String
        var token: String?
        var expiration: String?

        enum CodingKeys: String, CodingKey {
            case keyID = "AccessKeyId"
            case secret = "SecretAccessKey"
            case token = "Token"
            case expiration = "Expiration"
        }
    }

    func load() throws(ObjectStoreError) -> IssuedCredentials {
        switch source {
        case .fixed(let credentials): return IssuedCredentials(credentials: credentials)
        case .file(let path, let profile, _):
            guard let credentials = StoreProfile(try text(ofFile: path), profile: profile).credentials else {
                throw failure("\(path) has none under [\(profile)]")
            }
            return IssuedCredentials(credentials: credentials)
        case .webIdentity(let endpoint, let role, let session, let tokenFile):
            return try assume(role, as: session, token: text(ofFile: tokenFile), at: endpoint)
        case .container(let url, let token, let tokenFile):
            var request = StoreRequest(method: .GET, url: url)
            if let token { request.headers = ["authorization": token] }
            if let tokenFile { request.headers = ["authorization": try text(ofFile: tokenFile)] }
            return try decode(send(request))
        case .instance(let endpoint):
            let lifetime: HTTPHeaders = ["x-aws-ec2-metadata-token-ttl-seconds": "60"]
            let token = try send(StoreRequest(method: .PUT, url: "\(endpoint)/latest/api/token", headers: lifetime))
            var request = StoreRequest(method: .GET, url: "\(endpoint)/latest/meta-data/iam/security-credentials/")
            request.headers = ["x-aws-ec2-metadata-token": String(buffer: token)]
            guard let role = String(buffer: try send(request)).split(whereSeparator: \.isNewline).first else {
                throw failure("the instance has no role")
            }
            request.url += role
            return try decode(send(request))
        }
    }

    private func assume(_ role: String, as session: String, token: String, at endpoint: String) throws(ObjectStoreError)
        -> IssuedCredentials
    {
        let fields = [
            ("Action", "AssumeRoleWithWebIdentity"), ("Version", "2011-06-15"), ("RoleArn", role), ("RoleSessionName", session),
            ("WebIdentityToken", token),
        ]
        var request = StoreRequest(method: .POST, url: endpoint + "/", headers: ["content-type": "application/x-www-form-urlencoded"])
        request.content = ByteBuffer(string: fields.map { "\($0)=\(PercentEncoding.encode($1))" }.joined(separator: "&"))
        let xml = XMLTexts(try send(request))
        guard let keyID = xml.first(named: "AccessKeyId"), let secret = xml.first(named: "SecretAccessKey"), xml.isComplete else {
            throw failure("the response has no keys")
        }
        return try issued(
            Document(keyID: keyID, secret: secret, token: xml.first(named: "SessionToken"), expiration: xml.first(named: "Expiration")))
    }

    private func decode(_ content: ByteBuffer) throws(ObjectStoreError) -> IssuedCredentials {
        let document: Document
        do { document = try JSONDecoder().decode(Document.self, from: Data(content.readableBytesView)) } catch {
            throw failure("the response has no keys")
        }
        return try issued(document)
    }

    private func issued(_ document: Document) throws(ObjectStoreError) -> IssuedCredentials {
        let credentials = StoreCredentials(keyID: document.keyID, secret: document.secret, sessionToken: document.token)
        guard let expiration = document.expiration else { return IssuedCredentials(credentials: credentials) }
        let seconds: Double
        do { seconds = try Date.ISO8601FormatStyle().parse(expiration).timeIntervalSince1970 } catch {
            throw failure("the response has an invalid expiration time")
        }
        return IssuedCredentials(credentials: credentials, expires: WallTime(milliseconds: Int64(min(max(seconds, 0), 8e9) * 1000)))
    }

    private func send(_ request: StoreRequest) throws(ObjectStoreError) -> ByteBuffer {
        var request = request
        request.stallMax = .seconds(5)
        let response: StoreResponse
        do throws(ObjectStoreError) { response = try transport.send(request) } catch {
            guard case .unavailable(let cause) = error else { throw error }
            throw failure(cause)
        }
        guard response.status == 200 else { throw failure("\(request.url) responded with \(response.errorText)") }
        return response.content
    }

    private func text(ofFile path: String) throws(ObjectStoreError) -> String {
        try CredentialFile.read(path).mapError { failure($0.description) }.get().trimmingCharacters(in: .whitespacesAndNewlines)
    }

    private func failure(_ cause: String) -> ObjectStoreError { .unavailable("no credentials: \(cause)") }
}
