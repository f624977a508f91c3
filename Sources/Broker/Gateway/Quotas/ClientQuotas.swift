import KafkaProtocol
import Quotas

/// The quotas that apply to one client, under one version of the cluster's quotas.
struct ClientQuotas {
    let version: UInt64
    let clientID: String
    /// The connection's last fetch was throttled, so the first one after the throttle time is served.
    var isNextToFetch = false
    private let limits: [Quota: QuotaLimit]

    init(_ table: QuotaTable, version: UInt64, user: String, clientID: String) {
        self.version = version
        self.clientID = clientID
        var limits: [Quota: QuotaLimit] = [:]
        for quota in Quota.allCases { limits[quota] = table.limit(quota, user: Name(user), clientID: Name(clientID)) }
        self.limits = limits
    }

    var isEmpty: Bool { limits.isEmpty }

    subscript(_ quota: Quota) -> QuotaLimit? { limits[quota] }
}
