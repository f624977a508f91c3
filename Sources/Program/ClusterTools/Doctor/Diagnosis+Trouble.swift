package import Environment
package import KafkaClient
import TransportSecurity

extension Diagnosis {
    /// Explains a failed visit; nil if the visit succeeded.
    package static func trouble(_ visit: Visit, at address: BrokerAddress, _ now: WallTime) -> (Finding.Kind, what: String, advice: String)?
    {
        switch visit {
        case .answered(let response):
            guard !response.lacks.isEmpty else { return nil }
            return (
                .oldServer, "\(address) does not serve \(response.lacks.map { "\($0)" }.joined(separator: ", ")), which clients need",
                "connect to a client listener, not to a controller listener or through a proxy that filters requests"
            )
        case .speaksTLS:
            return (
                .otherProtocol, "\(address) uses TLS, but the connection was made without it",
                "connect to SSL://\(address) with --tls-ca; clients need security.protocol=SSL"
            )
        case .speaksPlaintext:
            return (
                .otherProtocol, "\(address) uses plaintext, but the connection was made with TLS",
                "omit SSL:// and the TLS options, or connect to the port of a TLS listener; clients need security.protocol=PLAINTEXT"
            )
        case .mute(let words):
            return (
                .noKafka, "\(address) accepts connections, but does not respond as a Kafka listener: \(words)",
                "check that this is the port of a client listener. If it is, the node is hung, paused or overloaded, or its single-address "
                    + "listener waits for the upgrade of other nodes: check its log"
            )
        case .loginRejected(let words):
            return (
                .authenticationFailed, words,
                "check --user, the password and --mechanism, and that this is a SASL listener; the node logs the cause"
            )
        case .loginRequired(let mechanisms):
            return (
                .authenticationFailed, "\(address) requires authentication with \(mechanisms.joined(separator: " or "))",
                "pass --user, --password-file and --mechanism; clients need the matching sasl.* settings"
            )
        case .failed(let failure): return trouble(failure, at: address, now)
        }
    }

    private static func trouble(
        _ failure: ConnectFailure, at address: BrokerAddress, _ now: WallTime
    ) -> (Finding.Kind, what: String, advice: String) {
        switch failure {
        case .unknownHost(let host):
            return (
                .unknownHost, "the name \(host) does not resolve here",
                host.contains(".")
                    ? "check the spelling, the DNS and /etc/hosts"
                    : "check the spelling. Names like this often resolve only inside a container network: connect to the published address"
            )
        case .refused:
            return (
                .refused, "\(address) refuses connections",
                "the machine is up, but nothing listens on that port: start the node, or correct the port; with containers, publish it. "
                    + "The nodes of a new cluster open it after `martlet cluster init`"
            )
        case .silent:
            return (
                .silent, "\(address) does not respond at all",
                "look for a firewall or security group between here and there, a wrong address, or a machine that is down"
            )
        case .noRoute:
            return (.noRoute, "there is no route from here to \(address)", "is this the right network? Is the address a private one?")
        case .tls(let refusal): return trouble(refusal, at: address, now)
        case .other(let words):
            return (.noKafka, "\(address): \(words)", "check the network path to the node, and the node's log")
        }
    }

    private static func trouble(
        _ refusal: TLSRefusal, at address: BrokerAddress, _ now: WallTime
    ) -> (Finding.Kind, what: String, advice: String) {
        switch refusal {
        case .notTrusted(let peer?) where peer.notAfter < now:
            return (
                .certificateExpired, "the certificate of \(address) (\(peer.subject)) expired on \(peer.notAfter.day)",
                NodeProblem.certificateRemedy
            )
        case .notTrusted(let peer?) where peer.notBefore > now:
            return (
                .clockOff, "the certificate of \(address) (\(peer.subject)) is not valid before \(peer.notBefore.day)",
                "set the clock of this machine"
            )
        case .notTrusted(let peer?) where peer.rejection != nil:
            return (
                .certificateNotTrusted, "the TLS handshake with \(address) failed: \(peer.rejection ?? "")",
                "pass the certificate of a missing CA with --tls-ca, or replace the certificate at fault; clients have the same problem"
            )
        case .notTrusted(let peer):
            return (
                .certificateNotTrusted,
                "the certificate of \(address)\(peer.map { " (\($0.subject))" } ?? "") was issued by a CA that is not trusted here"
                    + (peer.map { ": \($0.issuer)" } ?? ""),
                "pass that CA's certificate with --tls-ca; clients need it too (ssl.ca.location, ssl_cafile, ssl.truststore.location)"
            )
        case .otherName(let host, let peer):
            let names = peer?.names ?? []
            return (
                .certificateForOthers,
                "the certificate of \(address) is not for \(host)\(names.isEmpty ? "" : ", but for \(names.joined(separator: ", "))")",
                "use and advertise a name that is in the certificate, or create a certificate for this name: "
                    + (isOfCompose(names)
                        ? "MARTLET_HOST=\(host) in docker/.env, then docker compose up certs" : "scripts/certs DIR node NAME \(host)")
            )
        case .certificateWanted:
            return (.certificateWanted, "\(address) requires a client certificate", "pass one with --tls-certificate and --tls-key")
        case .ownNotTrusted:
            return (
                .certificateWanted, "\(address) does not accept the client certificate",
                "use a certificate issued by a CA in the node's tls.ca; the node logs the cause"
            )
        case .noTLS, .leftEarly, .failed:
            return (
                .tlsFailed, "the TLS handshake with \(address) failed: \(refusal)",
                "the node logs the cause; see docs/operate/troubleshooting.md"
            )
        }
    }

    /// Whether a certificate is one of those that `docker/compose.yaml` generates.
    private static func isOfCompose(_ names: [String]) -> Bool { ["martlet-1", "martlet-2", "martlet-3"].contains(where: names.contains) }
}
