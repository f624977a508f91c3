import Environment
import Foundation
package import KafkaClient
import KafkaProtocol
import NIOCore
import NIOPosix
import NameResolution
import TransportSecurity

/// A command's first request. A listener that expects another protocol just closes the connection, as a restarting node does. This check
/// tells the two apart, so that the command retries only what can heal.
package struct BootstrapCheck {
    /// The first four bytes of an HTTP response, read as the length of a Kafka response.
    private static let http = 0x4854_5450

    private let addresses: [BrokerAddress]
    private var options: ClientOptions

    /// Returns if the cluster responds, or may do so later.
    package static func run(_ client: KafkaClient, bootstrap: [BrokerAddress]) async throws(KafkaClientError) {
        let failure: KafkaClientError
        do throws(KafkaClientError) {
            try await requestMetadata(client)
            return
        } catch {
            failure = error
        }
        switch failure {
        case .closed, .badAnswer, .cannotConnect(_, .tls):
            var check = BootstrapCheck(addresses: bootstrap, options: client.options)
            check.options.requestTimeout = min(client.options.requestTimeout, .seconds(5))
            if let cause = await check.cause() { throw .invalid(cause) }
            guard case .closed = failure else { throw failure }
        case .refused where failure.isRetriable: return
        default: throw failure
        }
    }

    /// The client soon gives up on an unresponsive address, to try the next. If none responds, they are tried until the request timeout.
    private static func requestMetadata(_ client: KafkaClient) async throws(KafkaClientError) {
        let deadline = ContinuousClock.now + client.options.requestTimeout
        while true {
            do throws(KafkaClientError) {
                _ = try await client.cluster()
                return
            } catch {
                guard case .timedOut = error, ContinuousClock.now < deadline else { throw error }
            }
        }
    }

    /// Nil unless every address that can be reached is wrong for good.
    private func cause() async -> String? {
        var causes: [String] = []
        for address in addresses {
            let visit = await Examination(addresses: addresses, options: options).visit(address, expecting: nil)
            switch visit {
            case .answered: return nil
            case .mute:
                guard let cause = await otherService(at: address) else { return nil }
                causes.append(cause)
            case .speaksTLS, .speaksPlaintext, .loginRequired, .loginRejected, .failed(.tls):
                let now = WallTime(milliseconds: Int64(Date().timeIntervalSince1970 * 1000))
                guard let trouble = Diagnosis.trouble(visit, at: address, now) else { return nil }
                let peers = visit == .failed(.tls(.certificateWanted)) ? ". If this is the peer port, connect to a client listener" : ""
                causes.append("\(trouble.what): \(trouble.advice)\(peers)")
            case .failed: continue
            }
        }
        return causes.first
    }

    /// Describes a port that is certainly not a client listener; nil if it may be one.
    private func otherService(at address: BrokerAddress) async -> String? {
        let began = ContinuousClock.now
        guard let failure = await connectionFailure(address, tls: options.tls) else { return nil }
        let delay = ContinuousClock.now - began
        let other: TLSDialler?
        do throws(TLSProblem) { other = options.tls == nil ? try .trustingAnybody() : nil } catch { return nil }
        let advice = "connect to a client listener, by default on port \(NodeDefaults.clientPort)"
        for case .badAnswer(_, _, .invalidLength(Self.http))? in [failure, await connectionFailure(address, tls: other)] {
            return "\(address) speaks HTTP, not the Kafka protocol. It may be a node's admin port: \(advice)"
        }
        // A proxy without a live node behind it also closes connections, but does so whatever the client sends.
        guard case .closed = failure, await staysOpen(address, for: .milliseconds(300) + delay * 2),
            case .closed? = await connectionFailure(address, tls: options.tls)
        else { return nil }
        return "\(address) closes the connection on a Kafka request, with and without TLS. It may be a node's peer port, "
            + "or a listener that expects a PROXY protocol header: \(advice)"
    }

    /// Connects without credentials. Nil if the server responds as a Kafka listener.
    private func connectionFailure(_ address: BrokerAddress, tls: TLSDialler?) async -> KafkaClientError? {
        var options = options
        options.tls = tls
        options.login = nil
        do throws(KafkaClientError) {
            try await KafkaConnection.connect(to: address, on: MultiThreadedEventLoopGroup.singleton, options: options).close()
            return nil
        } catch {
            return error
        }
    }

    /// Whether the server keeps a connection on which nothing is sent.
    private func staysOpen(_ address: BrokerAddress, for duration: Duration) async -> Bool {
        do {
            let loop = MultiThreadedEventLoopGroup.singleton.next()
            let channel = try await ClientBootstrap(group: loop)
                .connectTimeout(TimeAmount(options.connectTimeout)).connect(resolving: address.host, port: address.port, on: loop).get()
            defer { channel.close(promise: nil) }
            try await Task.sleep(for: duration)
            return channel.isActive
        } catch {
            return false
        }
    }
}
