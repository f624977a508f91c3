import Environment
import KafkaClient

/// When a node's certificate ends.
struct CertificateEnd: Encodable, Equatable {
    /// How many days before its end a certificate is told, as the nodes' logs do.
    private static let warningDays: Int64 = 30
    static let advice = "replace the certificate file: the node reloads it at once"

    /// Where the node reads it; nil: the node does not tell.
    var file: String?
    var endsOn: String
    /// Whole days; negative: it has ended.
    var daysLeft: Int64

    init(_ certificate: NodeAccount.Certificate, at now: WallTime) {
        file = certificate.file
        endsOn = certificate.end.day
        let (days, rest) = (certificate.end.milliseconds - now.milliseconds).quotientAndRemainder(dividingBy: 86_400_000)
        daysLeft = rest < 0 ? days - 1 : days
    }

    /// Nil if there is more than a month left.
    func warning(of node: Int32) -> String? {
        guard daysLeft < Self.warningDays else { return nil }
        let name = file.map { "the certificate in \($0) on node \(node)" } ?? "the certificate that node \(node) presents"
        return "\(name) \(daysLeft < 0 ? "expired" : "expires in \(daysLeft) days,") on \(endsOn)"
    }
}
