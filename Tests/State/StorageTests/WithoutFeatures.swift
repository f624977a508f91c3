import NIOCore

@testable import Storage

extension PartitionEntry {
    init?(decoding bytes: ByteBuffer) { self.init(decoding: bytes, sections: []) }
}

extension PartitionImage {
    init?(decoding bytes: ByteBuffer) { self.init(decoding: bytes, sections: []) }
}
