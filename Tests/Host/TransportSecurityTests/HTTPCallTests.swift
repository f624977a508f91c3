import HTTPFetch
import NIOCore
import NIOPosix
import NIOSSL
import TestTraits
import Testing
import TransportSecurity

@Suite(.realTime) struct HTTPCallTests {
    /// Sends fixed bytes and closes the connection; nil: never responds. It replaces `REQUEST` in them with what it has received.
    private final class Responder: ChannelInboundHandler {
        typealias InboundIn = ByteBuffer
        private let response: String?

        init(_ response: String?) { self.response = response }

        func channelRead(context: ChannelHandlerContext, data: NIOAny) {
            guard let response else { return }
            let text = response.replacing("REQUEST", with: String(buffer: unwrapInboundIn(data)))
            let channel = context.channel
            channel.writeAndFlush(ByteBuffer(string: text)).whenComplete { _ in channel.close(promise: nil) }
        }
    }

    private func withServer(_ response: String?, tls: NIOSSLContext? = nil, _ body: (_ port: Int) async throws -> Void) async throws {
        let server = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton).childChannelInitializer { channel in
            channel.eventLoop.makeCompletedFuture {
                if let tls { try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: tls)) }
                try channel.pipeline.syncOperations.addHandler(Responder(response))
            }
        }.bind(host: "127.0.0.1", port: 0).get()
        defer { server.close(promise: nil) }
        try await body(try #require(server.localAddress?.port))
    }

    private func request(_ port: Int, _ target: String = "/", tls: TLSDialler? = nil, timeout: Duration = .seconds(30)) -> HTTPCall {
        HTTPCall(target, host: "127.0.0.1", port: port, tls: tls, timeout: timeout)
    }

    @Test func theTargetAndTheHeadersAreSentUnchanged() async throws {
        try await withServer("HTTP/1.1 200 OK\r\n\r\nREQUEST") { port in
            var request = request(port, "/a%20b/c/?id=3,01&name=%2F")
            request.headers.add(name: "Authorization", value: "Bearer t")
            let sent = try await request.send().text
            #expect(sent.hasPrefix("GET /a%20b/c/?id=3,01&name=%2F HTTP/1.1\r\n"))
            #expect(sent.contains("Host: 127.0.0.1:\(port)\r\n") && sent.contains("Authorization: Bearer t\r\n"))
            #expect(sent.contains("User-Agent: Martlet\r\n"))
        }
    }

    @Test func aRedirectIsNotFollowed() async throws {
        try await withServer("HTTP/1.1 302 Found\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n") { port in
            let response = try await request(port).send()
            #expect(response.status == 302)
        }
    }

    @Test(arguments: [
        ("/again", "it redirects more than 20 times"), ("http://127.0.0.1:1/keys", "it redirects to another server, http://127.0.0.1:1:"),
        ("//localhost/keys", "it redirects to another server, http://localhost:80:"),
    ])
    func aRedirectMustEndAndStayWithItsServer(location: String, cause: String) async throws {
        try await withServer("HTTP/1.1 302 Found\r\nLocation: \(location)\r\nContent-Length: 0\r\n\r\n") { port in
            let request = request(port)
            let failure = await #expect(throws: HTTPCall.Failure.self) { try await request.sendFollowingRedirects() }
            #expect(failure?.description.hasPrefix(cause) == true, "\(String(describing: failure))")
        }
    }

    @Test(arguments: ["HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n12345", "HTTP/1.1 200 OK\r\n\r\n12345"])
    func aLargeBodyIsRejected(response: String) async throws {
        try await withServer(response) { port in
            var request = request(port)
            request.bytesMax = 4
            let limited = request
            await #expect(throws: HTTPCall.Failure.tooLarge(bytesMax: 4)) { try await limited.send() }
        }
    }

    @Test func aServerThatDoesNotRespondIsDescribed() async throws {
        try await withServer(nil) { port in
            let request = request(port, timeout: .milliseconds(50))
            await #expect(throws: HTTPCall.Failure.timedOut(.milliseconds(50))) { try await request.send() }
        }
        try await withServer("") { port in
            let request = request(port)
            await #expect(throws: HTTPCall.Failure.closed) { try await request.send() }
        }
    }

    @Test func aServerWithoutTLSIsDescribed() async throws {
        try await withServer("HTTP/1.1 400 Bad Request\r\n\r\n") { port in
            let request = request(port, tls: try .trustingAnybody())
            await #expect(throws: HTTPCall.Failure.tls(.noTLS)) { try await request.send() }
        }
    }

    @Test func aCertificateForAnAddressDoesNotPassForANameThatResolvesToIt() async throws {
        let folder = try CertificateFolder()
        try folder.issue(hosts: "DNS:other.example.com,IP:127.0.0.1")
        let configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: try NIOSSLCertificate.fromPEMFile(folder.files.certificate).map { .certificate($0) },
            privateKey: .privateKey(try NIOSSLPrivateKey(file: folder.files.key, format: .pem)))
        // The library's initializer.
        let tls = try TLSDialler(authorities: folder.file("ca.pem"))
        let kept = KeptConnections(on: MultiThreadedEventLoopGroup.singleton.next(), connectTimeout: .seconds(30), countMax: 1)
        try await withServer("HTTP/1.1 200 OK\r\n\r\nok", tls: NIOSSLContext(configuration: configuration)) { port in
            for connections in [nil, kept] {
                var byAddress = request(port, tls: tls)
                byAddress.connections = connections
                let response = try await byAddress.send()
                #expect(response.text == "ok")
                var byName = HTTPCall("/", host: "localhost", port: port, tls: tls, timeout: .seconds(30))
                byName.connections = connections
                let misdirected = byName
                let failure = await #expect(throws: HTTPCall.Failure.self) { try await misdirected.send() }
                #expect(failure?.description.hasPrefix("its certificate is not for localhost, but for other.example.com") == true)
            }
        }
    }

    @Test func onlyTheGivenCAIsTrustedAndARejectedCertificateIsNamed() async throws {
        let (own, other) = (try CertificateFolder(), try CertificateFolder())
        let configuration = TLSConfiguration.makeServerConfiguration(
            certificateChain: try NIOSSLCertificate.fromPEMFile(own.files.certificate).map { .certificate($0) },
            privateKey: .privateKey(try NIOSSLPrivateKey(file: own.files.key, format: .pem)))
        try await withServer("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", tls: NIOSSLContext(configuration: configuration)) { port in
            for tls in [try TLSDialler(authorities: own.file("ca.pem")), try .trustingAnybody()] {
                let response = try await request(port, tls: tls).send()
                #expect(response.text == "ok")
            }
            let request = request(port, tls: try TLSDialler(authorities: other.file("ca.pem")))
            let failure = await #expect(throws: HTTPCall.Failure.self) { try await request.send() }
            #expect(failure?.description.hasPrefix("its certificate is not trusted here: CN=") == true, "\(String(describing: failure))")
        }
    }
}
