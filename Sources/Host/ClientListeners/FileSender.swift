import Environment
import Gateway
import KafkaProtocol
import NIOCore
import Storage

/// Sends a region of a file from the page cache to a socket (`sendfile`), without a copy in this process.
enum FileSender {
    static func write(_ piece: any KafkaProtocol.FileRegion, on context: ChannelHandlerContext) {
        guard let region = piece as? DiskRegion else { violated("a file region in a response must be a DiskRegion") }
        guard let descriptor = region.file.descriptor else { return copy(region, on: context) }
        // The handle only borrows the descriptor, and releases it unclosed once the bytes are sent. The promise keeps the file open until
        // then.
        let handle = NIOFileHandle(_deprecatedTakingOwnershipOfDescriptor: descriptor)
        let bytes = NIOCore.FileRegion(fileHandle: handle, readerIndex: Int(region.offset), endIndex: Int(region.offset) + region.count)
        let left = context.eventLoop.makePromise(of: Void.self)
        left.futureResult.whenComplete { _ in
            do {
                _ = try handle.takeDescriptorOwnership()
            } catch {
                violated("a file's descriptor must be released once its bytes are sent: \(error)")
            }
            withExtendedLifetime(region.file) {}
        }
        context.write(NIOAny(IOData.fileRegion(bytes)), promise: left)
    }

    /// For files that have no descriptor.
    private static func copy(_ region: DiskRegion, on context: ChannelHandlerContext) {
        var bytes = context.channel.allocator.buffer(capacity: region.count)
        do {
            let count = try bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: region.count) { memory in
                try region.file.read(at: region.offset, into: UnsafeMutableRawBufferPointer(rebasing: memory[..<region.count]))
            }
            guard count == region.count else { violated("a file must contain all bytes of its region") }
            context.write(NIOAny(IOData.byteBuffer(bytes)), promise: nil)
        } catch {
            // The response's length has already been written, so the connection must be closed.
            context.fireErrorCaught(error)
            context.close(promise: nil)
        }
    }
}
