import Environment
import HTTPFetch
import Metrics
import NIOCore
import NIOHTTP1
import TransportSecurity

/// Sends a request to one filer, and to the next if that one fails. All partitions share its connections. Confined to one event loop.
final class FilerPool {
    private struct Filer: Sendable {
        let address: ServerAddress
        let errors: Counter
    }

    private static let answerMax = 16 << 20

    /// A filer that fails moves to the end.
    private var filers: [Filer]
    private var tokens: FilerTokens?
    private let tls: ReloadingDialler?
    private let connections: KeptConnections
    private let requests: ConcurrencyLimit
    private let clock: any Environment.Clock
    private let loop: any EventLoop
    private let patience: PublisherTimeouts

    init(_ servers: SeaweedServers, clock: any Environment.Clock, on loop: any EventLoop, _ patience: PublisherTimeouts) {
        filers = servers.filers.map { address in
            let errors = Counter(label: "martlet_seaweedmq_filer_errors_total", dimensions: [("filer", address.description)])
            return Filer(address: address, errors: errors)
        }
        tokens = servers.signingKey.map { FilerTokens(key: $0) }
        tls = servers.filerTLS
        connections = KeptConnections(on: loop, connectTimeout: patience.connecting, countMax: patience.filerRequestsMax)
        requests = ConcurrencyLimit(patience.filerRequestsMax, on: loop)
        self.clock = clock
        self.loop = loop
        self.patience = patience
    }

    /// If every filer fails, the error has the reason for each.
    /// - Returns: nil for status 404.
    func get(_ target: String, _ headers: HTTPHeaders) -> EventLoopFuture<ByteBuffer?> {
        requests.run { [self] in
            var headers = headers
            do {
                if let token = try tokens?.token(at: clock.wallTime) { headers.add(name: "authorization", value: "Bearer \(token)") }
            } catch { return loop.makeFailedFuture(error) }
            return send(target, headers, to: filers[...], failures: [])
        }
    }

    /// A page of a directory's entries, as JSON; nil if the directory does not exist.
    ///
    /// A filer also responds with status 404 if its store fails during a listing, which must not look like an empty directory.
    func list(_ directory: String, query: String) -> EventLoopFuture<ByteBuffer?> {
        let own = NIOLoopBound(self, eventLoop: loop)
        let path = FilerClient.escaped(directory)
        let headers: HTTPHeaders = ["accept": "application/json"]
        return get("\(path)/?\(query)", headers).flatMap { page in
            guard page == nil else { return own.value.loop.makeSucceededFuture(page) }
            return own.value.get("\(path)?metadata=true", headers).flatMap { entry in
                guard entry != nil else { return own.value.loop.makeSucceededFuture(nil) }
                // The directory may have been created between the two requests.
                return own.value.get("\(path)/?\(query)", headers).flatMapThrowing { page in
                    guard page != nil else { throw CallFailure("the filer cannot list \(directory): check its log") }
                    return page
                }
            }
        }
    }

    private func send(
        _ target: String, _ headers: HTTPHeaders, to untried: ArraySlice<Filer>, failures: [String]
    ) -> EventLoopFuture<ByteBuffer?> {
        guard let filer = untried.first else { return loop.makeFailedFuture(CallFailure(failures.joined(separator: "; "))) }
        let address = filer.address
        let dialler: TLSDialler?
        do { dialler = try tls?.latest.get() } catch { return loop.makeFailedFuture(error) }
        var request = HTTPCall(target, host: address.host, port: address.port, tls: dialler, timeout: patience.answer.duration)
        request.headers = headers
        request.connectTimeout = patience.connecting
        request.bytesMax = Self.answerMax
        request.connections = connections
        let own = NIOLoopBound(self, eventLoop: loop)
        return request.send(on: loop).flatMapThrowing { try own.value.content(of: $0) }.flatMapError { error in
            own.value.noteFailure(of: filer)
            return own.value.send(target, headers, to: untried.dropFirst(), failures: failures + ["the filer at \(address): \(error)"])
        }
    }

    private func noteFailure(of filer: Filer) {
        filer.errors.increment()
        filers.removeAll { $0.address == filer.address }
        filers.append(filer)
    }

    private func content(of result: Result<HTTPCall.Response, HTTPCall.Failure>) throws(CallFailure) -> ByteBuffer? {
        switch result {
        case .success(let response): return try content(of: response)
        case .failure(.cannotConnect(let cause)): throw CallFailure("cannot connect: \(cause)")
        case .failure(.timedOut): throw CallFailure("no response within \(patience.answer.text)")
        case .failure(.closed): throw CallFailure(tls == nil ? SecurityMismatch.filerClosed : SecurityMismatch.closedAfterHandshake)
        case .failure(.tls(let refusal)): throw CallFailure(SecurityMismatch.explain(refusal, scheme: "https://", in: "seaweedmq.filer"))
        case .failure(let failure): throw CallFailure(failure.description)
        }
    }

    private func content(of response: HTTPCall.Response) throws(CallFailure) -> ByteBuffer? {
        switch response.status {
        case 200, 206: return response.body
        case 404: return nil
        // Go's HTTP server responds in plaintext, to say that it expects TLS.
        case 400 where tls == nil && response.text.contains("HTTPS"): throw CallFailure(SecurityMismatch.filerWantsTLS)
        case 401: throw CallFailure(tokens == nil ? SecurityMismatch.tokenMissing : SecurityMismatch.tokenRejected)
        case 403, 405:
            throw CallFailure(
                "it does not list directories: start it without -filer.disableDirListing, and with -filer.exposeDirectoryData")
        default: throw CallFailure("it responded with HTTP status \(response.status)")
        }
    }
}
