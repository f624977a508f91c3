import Authentication
import Environment
import HTTPFetch
import NodeConfig
import TransportSecurity

/// Keeps the keys that verify OAuth tokens in sync with their provider.
struct TokenKeyUpdates {
    struct Problem: Error, CustomStringConvertible {
        let description: String
    }

    let options: TokenKeyOptions
    let environment: any NodeEnvironment

    /// The timeout for a provider's whole response.
    private static let patience: Duration = .seconds(5)
    /// A token with an unknown key id triggers a refresh, but at most this often, because anybody can send such a token.
    private static let askingPause: Duration = .seconds(10)

    /// Reads the keys once, before the node accepts clients.
    /// - Returns: whether the keys were read. An unresponsive provider may recover later.
    /// - Throws: if the keys are in a file that cannot be used.
    func begin() async throws(Problem) -> Bool {
        do throws(Problem) {
            try await read()
            return true
        } catch {
            if case .file = options.place { throw error }
            environment.log(.warning, "\(error); OAUTHBEARER authentication fails until the keys can be read")
            return false
        }
    }

    /// Refreshes the keys periodically, until cancelled.
    /// - Parameter areRead: the result of ``begin()``.
    func run(areRead: Bool) async {
        var backoff = RetryPause(options.backoff)
        var wait = backoff.failed()
        var loggedError: String? = areRead ? nil : ""
        while !Task.isCancelled {
            await pause(loggedError == nil ? refresh : wait, isFailing: loggedError != nil)
            do throws(Problem) {
                try await read()
                if loggedError != nil { environment.log(.info, "\(options.address): the token signing keys can be read again") }
                backoff.reset()
                loggedError = nil
            } catch {
                if loggedError != error.description { environment.log(.error, "\(error); keeping the current keys") }
                loggedError = error.description
            }
            wait = backoff.failed()
        }
    }

    /// A key file is checked as often as certificate files are.
    private var refresh: Duration {
        if case .file = options.place { min(options.refresh, .seconds(1)) } else { options.refresh }
    }

    /// Ends early if a key is missing.
    private func pause(_ time: Duration, isFailing: Bool) async {
        let begin = ContinuousClock.now
        while !Task.isCancelled, ContinuousClock.now < begin + time {
            if !isFailing, options.tokens.missesKey, ContinuousClock.now >= begin + Self.askingPause { return }
            // The task is cancelled when the node stops.
            do { try await Task.sleep(for: min(time, .seconds(1))) } catch { return }
        }
    }

    private func read() async throws(Problem) {
        let text = try await published()
        do throws(KeySet.Problem) {
            options.tokens.use(try KeySet(text))
        } catch {
            throw Problem(description: "\(options.address): \(error)")
        }
    }

    private func published() async throws(Problem) -> String {
        switch options.place {
        case .file(let path):
            do throws(FileProblem) {
                return try TextFile.read(path)
            } catch {
                throw Problem(description: "\(options.address) cannot be read: \(error)")
            }
        case .server(let server, let path, let isSecure):
            let token = try bearerToken()
            let response: HTTPCall.Response
            do {
                let tls = isSecure ? try TLSDialler(authorities: options.authorities, password: options.authoritiesPassword) : nil
                var request = HTTPCall(path, host: server.host, port: Int(server.port), tls: tls, timeout: Self.patience)
                if let token { request.headers.add(name: "Authorization", value: "Bearer \(token)") }
                response = try await request.send()
            } catch {
                throw Problem(description: "\(options.address) cannot be read: \(error)")
            }
            guard response.status == 200 else {
                throw Problem(description: "\(options.address) returned status \(response.status) instead of keys")
            }
            return response.text
        }
    }

    /// Read for each request, because Kubernetes replaces the token before it expires.
    private func bearerToken() throws(Problem) -> String? {
        guard let path = options.bearerTokenFile else { return nil }
        let text: String
        do throws(FileProblem) {
            text = try TextFile.read(path)
        } catch {
            throw Problem(description: "\(options.address) needs the bearer token in \(path), which cannot be read: \(error)")
        }
        let words = text.split(whereSeparator: \.isWhitespace)
        guard words.count == 1, words[0].utf8.allSatisfy({ (0x21...0x7E).contains($0) }) else {
            throw Problem(description: "\(options.address) needs the bearer token in \(path), which must be one word of ASCII characters")
        }
        return String(words[0])
    }
}
