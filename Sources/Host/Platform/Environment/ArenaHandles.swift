import Glibc
import Synchronization

/// One block of memory from the malloc arena of each thread, through which any thread can make that arena shrink. Thread-safe.
///
/// glibc's `malloc_trim` does not release the free memory at the top of a thread's arena. Only freeing a large block of that arena does,
/// and `realloc` always works in the arena of the block that it is given.
final class ArenaHandles: Sendable {
    /// Too large for a thread's cache, which may hold blocks of other arenas.
    private static let keptBytes = 2048
    /// glibc tries to shrink an arena when it frees 64 KiB or more.
    private static let freedBytes = 128 << 10

    /// The blocks' addresses.
    private let blocks = Mutex<[pthread_t: UInt]>([:])

    func addCurrentThread() { blocks.withLock { $0[pthread_self()] = UInt(bitPattern: malloc(Self.keptBytes)) } }

    func removeCurrentThread() {
        if let address = blocks.withLock({ $0.removeValue(forKey: pthread_self()) }) { free(UnsafeMutableRawPointer(bitPattern: address)) }
    }

    /// Makes each arena release its top, as far as the allocator's current settings say.
    func shrinkArenas() {
        blocks.withLock { blocks in
            blocks = blocks.mapValues { Self.resize(Self.resize($0, to: Self.freedBytes), to: Self.keptBytes) }
        }
    }

    /// The block stays as it is if there is no memory.
    private static func resize(_ address: UInt, to bytes: Int) -> UInt {
        realloc(UnsafeMutableRawPointer(bitPattern: address), bytes).map { UInt(bitPattern: $0) } ?? address
    }
}
