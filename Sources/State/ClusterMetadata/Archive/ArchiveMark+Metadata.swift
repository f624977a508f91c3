package import ArchiveFormat
import Environment

extension ArchiveMark {
    /// The metadata keeps the mark like the settings of a node that cannot exist. Clients can neither read nor change those.
    static let holder = NodeID(-2)

    /// - Returns: nil if the cluster has none yet.
    package init?(in image: MetadataImage) {
        guard let fields = image.brokerConfigs[Self.holder], let id = fields["archive"],
            let epoch = fields["epoch"].flatMap({ UInt32($0) }),
            let sequence = fields["sequence"].flatMap({ Int64($0) }), let nonce = fields["nonce"].flatMap({ UInt64($0) })
        else { return nil }
        self.init(archiveID: id, ownerEpoch: epoch, sequence: sequence, nonce: nonce)
        conflict = fields["conflict"]
    }

    /// Makes this the cluster's mark. Since `FeatureLevel.archiveManifest`.
    package var command: MetadataCommand {
        let fields: [(String, String?)] = [
            ("archive", archiveID), ("epoch", "\(ownerEpoch)"), ("sequence", "\(sequence)"), ("nonce", "\(nonce)"), ("conflict", conflict),
        ]
        return .setBrokerConfigs(node: Self.holder, fields.map { ConfigUpdate(name: $0.0, value: $0.1) })
    }
}
