import KafkaProtocol
package import RecordFormats
import Synchronization

/// An image, with the immediate responses that it has given to GET requests. Only for callers to whom no ACL applies. Any thread.
package final class LookUpCache: Sendable {
    private struct State {
        var responses = NameTable<RegistryResponse>()
        var bytes = 0
    }

    /// Further responses are not kept.
    private static let bytesMax = 1 << 20
    /// What a response takes beside its texts.
    private static let entryBytes = 192

    package let image: RegistryImage
    private let state = Mutex(State())

    package init(_ image: RegistryImage) { self.image = image }

    package func response(to target: String) -> RegistryResponse? { state.withLock { $0.responses[target] } }

    package func keep(_ response: RegistryResponse, to target: String) {
        let bytes = target.utf8.count + response.body.utf8.count + Self.entryBytes
        state.withLock { state in
            guard state.bytes + bytes <= Self.bytesMax else { return }
            state.bytes += bytes
            state.responses[target] = response
        }
    }
}
