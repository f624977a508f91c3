import Environment
import KafkaProtocol
import KafkaRecords
import NIOCore
import Storage

struct FetchConversionError: Error {
    var code: ErrorCode
    /// Whether a batch decompresses to more than the limit.
    var exceedsLimit = false
}

/// Down-converts records for clients that cannot read the stored format.
enum FetchConversion {
    /// Bytes that the records of one batch may decompress to.
    static let decompressedMax = 128 << 20

    struct Outcome: Sendable {
        var records: RecordData
        /// The end offset of the batches, if ``records`` is empty because they were all transaction markers, which message sets cannot
        /// represent.
        var leftOutEnd: Int64?
    }

    /// The message format that a version of Fetch returns. Nil from v4 on, which returns batches as they are stored.
    static func format(ofVersion version: Int16) -> MessageSet.Format? {
        switch version {
        case 0...1: .magic0
        case 2...3: .magic1
        default: nil
        }
    }

    /// Converts records for Fetch v0-v3. It blocks, so call it on a worker thread.
    ///
    /// - Parameters:
    /// - format: the message format of the client's version.
    /// - offset: the fetch offset.
    /// - limit: bytes that one batch may decompress to.
    static func convert(
        _ records: RecordData, to format: MessageSet.Format, from offset: Int64, limit: Int
    ) -> Result<Outcome, FetchConversionError> {
        do throws(FetchConversionError) {
            return .success(try converted(try materialised(records), to: format, from: offset, limit: limit))
        } catch {
            return .failure(error)
        }
    }

    private static func converted(
        _ bytes: ByteBuffer, to format: MessageSet.Format, from offset: Int64, limit: Int
    ) throws(FetchConversionError) -> Outcome {
        do throws(RecordsError) {
            let set = try MessageSet.downConverted(bytes, to: format, from: offset, limit: limit)
            let end = set.readableBytes == 0 ? try RecordBatch.all(in: bytes).last?.header.nextOffset : nil
            return Outcome(records: .bytes(set), leftOutEnd: end)
        } catch {
            if case .tooLarge = error { throw FetchConversionError(code: ErrorCode(error), exceedsLimit: true) }
            throw FetchConversionError(code: ErrorCode(error))
        }
    }

    private static func materialised(_ records: RecordData) throws(FetchConversionError) -> ByteBuffer {
        if let bytes = records.buffer { return bytes }
        guard case .pieces(let pieces) = records else { return ByteBuffer() }
        var all = ByteBuffer()
        all.reserveCapacity(records.count)
        for piece in pieces {
            switch piece {
            case .bytes(let bytes): all.writeImmutableBuffer(bytes)
            case .file(let region):
                guard let region = region as? DiskRegion else { violated("a file region in a response must be a DiskRegion") }
                do throws(DiskError) {
                    all.writeImmutableBuffer(try region.read())
                } catch {
                    throw FetchConversionError(code: .kafkaStorageError)
                }
            }
        }
        return all
    }
}
