import Authentication
import ClusterMetadata
import Environment
import HTTPFetch
import NodeConfig
import TransportSecurity

/// Keeps the keys that verify OAuth tokens in sync with their provider.
struct TokenKeyUpdates: Sendable {
    struct Problem: Error, CustomStringConvertible {
        let description: String
        /// Whether the provider is up, but this node's CA file or bearer token does not fit it.
        var isOwnFault = false
    }

    /// Where a node's first keys come from. An unresponsive provider may recover later.
    enum FirstKeys { case read, saved, missing }

    private let options: TokenKeyOptions
    private let environment: any NodeEnvironment
    private let server: HostPort
    private let path: String
    private let isSecure: Bool
    /// Nil if the system's CAs are trusted.
    private let authorities: ReloadingDialler?
    private let bearerToken: ReloadedFiles<String>?
    private let saved: SavedTokenKeys
    /// For the failures that need an operator now: the node has no keys, or its own files do not fit the provider.
    private let urgentFailures: JobWatch
    /// For a provider that is down while the node has keys.
    private let outages: JobWatch

    private static let outageRemedy = "make the key URL work from this node, which retries by itself, or restart it with the right URL"
    /// The timeout for a provider's whole response.
    private static let patience: Duration = .seconds(5)
    /// A token with an unknown key id triggers a refresh, but at most this often, because anybody can send such a token.
    private static let askingPause: Duration = .seconds(10)

    /// Nil if the keys are in a file, which is then reloaded like the node's other files.
    /// - Parameter number: distinguishes the providers of a node.
    /// - Throws: if that file cannot be used.
    init?(_ options: TokenKeyOptions, number: Int, _ files: inout NodeFiles, _ environment: any NodeEnvironment) throws(TLSProblem) {
        switch options.place {
        case .file(let path):
            let keys = ReloadedFiles<Void>(
                BrokerConfigs.saslOAuthBearerJWKSEndpointURL.name, paths: [path], keeping: "keeping the current keys",
                load: { _ in try Self.use(Self.text(ofFile: path, options), options) })
            try files.add(keys).current.get()
            return nil
        case .server(let server, let path, let isSecure):
            self.server = server
            self.path = path
            self.isSecure = isSecure
        }
        self.options = options
        self.environment = environment
        saved = SavedTokenKeys(of: options.address, number: number, environment)
        urgentFailures = environment.watch(.tokenKeys, patience: .zero)
        outages = environment.watch(.tokenKeys, patience: max(.seconds(30), options.backoff.upperBound * 3)) { _, cause in
            NodeProblem(.tokenKeysStale, "the token signing keys cannot be refreshed: \(cause ?? "")", remedy: Self.outageRemedy)
        }
        let caFile = isSecure ? options.authorities : nil
        authorities = caFile.map {
            files.add(.dialler("TLS for \(options.address)", authorities: $0, password: options.authoritiesPassword))
        }
        bearerToken = options.bearerTokenFile.map { file in
            files.addSecret(BrokerConfigs.saslOAuthBearerJWKSEndpointTokenFile.name, "token", path: file) { try Self.bearerToken(in: $0) }
        }
    }

    /// Reads the keys once, before the node accepts clients.
    func begin() async -> FirstKeys {
        do throws(Problem) {
            try await read()
            return .read
        } catch {
            let hasKeys = useSavedKeys()
            let effect = hasKeys ? "using the keys from before the restart" : "OAUTHBEARER authentication fails until the keys can be read"
            environment.log(.warning, "\(error); \(effect)")
            report(error, hasKeys: hasKeys)
            return hasKeys ? .saved : .missing
        }
    }

    private func useSavedKeys() -> Bool {
        guard let text = saved.load() else { return false }
        do throws(Problem) {
            try Self.use(text, options)
            return true
        } catch {
            environment.log(.warning, "the saved token signing keys are damaged: \(error)")
            return false
        }
    }

    /// Refreshes the keys periodically, until cancelled.
    /// - Parameter first: the result of ``begin()``.
    func run(after first: FirstKeys) async {
        var hasKeys = first != .missing
        var backoff = RetryPause(options.backoff)
        var wait = backoff.failed()
        var loggedError: String? = first == .read ? nil : ""
        var tried = generation
        while !Task.isCancelled {
            await pause(loggedError == nil ? options.refresh : wait, isFailing: loggedError != nil, tried: tried)
            tried = generation
            do throws(Problem) {
                try await read()
                if loggedError != nil { environment.log(.info, "\(options.address): the token signing keys can be read again") }
                backoff.reset()
                loggedError = nil
                hasKeys = true
                for watch in [urgentFailures, outages] { watch.noteSuccess(of: subject) }
            } catch {
                if loggedError != error.description { environment.log(.error, "\(error); keeping the current keys") }
                loggedError = error.description
                report(error, hasKeys: hasKeys)
            }
            wait = backoff.failed()
        }
    }

    private var subject: JobSubject { .named("\(options.address)") }

    private func report(_ error: Problem, hasKeys: Bool) {
        let remedy =
            error.isOwnFault ? "correct the provider's CA file or bearer token file: the node reloads it at once" : Self.outageRemedy
        var problem: NodeProblem?
        if !hasKeys {
            problem = NodeProblem(.tokenKeysMissing, "no OAuth token is accepted without the token signing keys: \(error)", remedy: remedy)
        } else if error.isOwnFault {
            problem = NodeProblem(.tokenKeysStale, "the token signing keys cannot be refreshed: \(error)", remedy: remedy)
        }
        (problem == nil ? urgentFailures : outages).noteSuccess(of: subject)
        (problem == nil ? outages : urgentFailures).noteFailure(of: subject, error.description, as: problem)
    }

    /// Changes when the CA file or the bearer token does.
    private var generation: Int { (authorities?.generation ?? 0) + (bearerToken?.generation ?? 0) }

    /// Ends early if a key is missing, or to try files that have changed.
    private func pause(_ time: Duration, isFailing: Bool, tried: Int) async {
        let begin = ContinuousClock.now
        while !Task.isCancelled, ContinuousClock.now < begin + time, generation == tried {
            if !isFailing, options.tokens.missesKey, ContinuousClock.now >= begin + Self.askingPause { return }
            // The task is cancelled when the node stops.
            do { try await Task.sleep(for: min(time, .seconds(1))) } catch { return }
        }
    }

    private func read() async throws(Problem) {
        let response: HTTPCall.Response
        do {
            let tls = isSecure ? try authorities?.latest.get() ?? TLSDialler(authorities: nil) : nil
            var request = HTTPCall(path, host: server.host, port: Int(server.port), tls: tls, timeout: Self.patience)
            if let token = try bearerToken?.latest.get() { request.headers.add(name: "Authorization", value: "Bearer \(token)") }
            response = try await request.sendFollowingRedirects()
        } catch {
            var problem = Problem(description: "\(options.address) cannot be read: \(error)")
            if authorities != nil, case .tls(.notTrusted)? = error as? HTTPCall.Failure { problem.isOwnFault = true }
            throw problem
        }
        guard response.status == 200 else {
            let rejectsToken = bearerToken != nil && [401, 403].contains(response.status)
            throw Problem(
                description: "\(options.address) returned status \(response.status) instead of keys", isOwnFault: rejectsToken)
        }
        try Self.use(response.text, options)
        saved.save(response.text)
    }

    private static func use(_ text: String, _ options: TokenKeyOptions) throws(Problem) {
        do throws(KeySet.Problem) {
            options.tokens.use(try KeySet(text))
        } catch {
            throw Problem(description: "\(options.address): \(error)")
        }
    }

    private static func text(ofFile path: String, _ options: TokenKeyOptions) throws(Problem) -> String {
        do throws(FileProblem) {
            return try TextFile.read(path)
        } catch {
            throw Problem(description: "\(options.address) cannot be read: \(error)")
        }
    }

    private static func bearerToken(in path: String) throws(Problem) -> String {
        let text: String
        do throws(FileProblem) {
            text = try TextFile.read(path)
        } catch {
            throw Problem(description: "the bearer token in \(path) cannot be read: \(error)")
        }
        let words = text.split(whereSeparator: \.isWhitespace)
        guard words.count == 1, words[0].utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw Problem(description: "the bearer token in \(path) must be one word of ASCII characters")
        }
        return String(words[0])
    }
}
