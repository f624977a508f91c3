import NIOHTTP1
import Node

// The page for `martlet cluster init`.

extension AdminRouter {
    /// Unlike the other pages, it needs the token even on a port that is open, or that accepts client certificates.
    func requestInit(authorization: String?) -> AdminResponse {
        guard access.isToken(authorization) else {
            let reason = "only a request with the node's admin.token may bootstrap a cluster: without one, use --data-dir on its machine"
            return .text(.forbidden, reason)
        }
        initRequests.request()
        let status = initRequests.status
        switch status.state {
        case .waiting: return .text(.accepted, status.text)
        case .bootstrapped: return .text(.ok, status.text)
        case .refused: return .text(.conflict, status.text)
        }
    }
}
