/// Why a node must not be stopped now.
package enum StopRefusal: Equatable, CustomStringConvertible {
    case incompleteReport
    case unlisted(node: Int32)
    case problem(node: Int32, text: String)
    case tooFewNodes

    package var description: String {
        switch self {
        case .incompleteReport: "cannot tell whether a node may be stopped: not all nodes and topics were checked"
        case .unlisted(let node): "the cluster does not list node \(node)"
        // The Helm chart's restarts.sh matches the first words.
        case .problem(let node, let text): "do not stop node \(node): \(text)"
        case .tooFewNodes: "the cluster has fewer than three nodes, so stopping one causes an outage"
        }
    }
}
