/// A reader's wish to learn when a read that found no records may get another result. Until then, it need not repeat the read.
package struct PartitionWatch: Sendable {
    /// The reader chooses it, so that a late cancellation cannot hit another watch on a reopened replica.
    package struct ID: Hashable, Sendable {
        private let session: Int32
        private let epoch: Int32

        /// Names the request of a fetch session that made the read.
        package init(session: Int32, epoch: Int32) {
            self.session = session
            self.epoch = epoch
        }
    }

    package let id: ID
    package let request: ReadRequest
    /// The offsets that the read returned.
    package let highWatermark: Int64
    package let logStart: Int64

    package init(id: ID, request: ReadRequest, highWatermark: Int64, logStart: Int64) {
        self.id = id
        self.request = request
        self.highWatermark = highWatermark
        self.logStart = logStart
    }
}
