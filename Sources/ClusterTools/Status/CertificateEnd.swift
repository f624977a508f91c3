import ClusterHealth
import Environment
import KafkaClient

/// When a node's certificate ends.
struct CertificateEnd: Encodable, Equatable {
    /// Where the node reads it; nil: the node does not tell.
    var file: String?
    var endsOn: String
    /// Whole days; negative: it has ended.
    var daysLeft: Int64

    init(_ certificate: NodeAccount.Certificate, at now: WallTime) {
        file = certificate.file
        endsOn = certificate.end.day
        daysLeft = NodeReport.Certificate(file: certificate.file, end: certificate.end).daysLeft(at: now)
    }
}
