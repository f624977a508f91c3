import Authorization
import ClusterMetadata
import Gateway
import KafkaMessages
import KafkaProtocol
import Mirror
import PeerCalls
import Quotas

/// Names the ACLs and quotas that a link was not asked to copy, unless this cluster has some of its own.
struct OmittedAccess {
    let client: SourceClient
    let link: MirrorLink
    let image: MetadataImage
    let severity: MirrorFinding.Severity

    func check(done: @escaping SourcePermissions.Done) {
        let settings = link.settings
        guard settings.importedNamespace == nil else { return done([]) }
        let parts = Collector<[MirrorFinding]>(count: 2) { done($0.flatMap { $0 }) }
        if settings.copiesAcls || image.acls.count > 0 {
            parts.set(0, [])
        } else {
            find("ACLs", .aclsNotCopied, "--acls", SourceAcls.request, { !$0.resources.isEmpty }) { parts.set(0, $0) }
        }
        if settings.copiesQuotas || !image.quotas.matching().isEmpty {
            parts.set(1, [])
        } else {
            find("quotas", .quotasNotCopied, "--quotas", DescribeClientQuotasRequest(), { $0.entries?.isEmpty == false }) {
                parts.set(1, $0)
            }
        }
    }

    private func find<Message: RequestMessage>(
        _ subject: String, _ code: FindingCode, _ option: String, _ request: Message, _ hasAny: @escaping (Message.Response) -> Bool,
        done: @escaping SourcePermissions.Done
    ) {
        client.sendToAny(request) { result in
            switch result {
            case .failure(let failure):
                done(failure.kind == .unsupported ? [] : [MirrorFinding(code, "the source's \(subject) cannot be checked: \(failure)")])
            case .success(let response):
                let text = "the source has \(subject), and this cluster has none"
                let remedy = "Run `martlet mirror update \(link.name) \(option)`, or promote with --accept-differences"
                done(hasAny(response) ? [MirrorFinding(code, text, remedy: remedy, as: severity)] : [])
            }
        }
    }
}
