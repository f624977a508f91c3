import Coordination
import NIOCore

extension CoordinatorImage {
    /// The image with all fields encoded, regardless of the cluster's feature level.
    var encoded: ByteBuffer {
        var writer = EntryWriter(featureLevel: .max)
        encode(into: &writer)
        return writer.buffer
    }
}
