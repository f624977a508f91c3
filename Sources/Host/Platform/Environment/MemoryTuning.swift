import CChecksums

/// Tunes the C library's allocator.
package enum MemoryTuning {
    static let arenas = ArenaHandles()
    /// Blocks of this size and more are rare, so they are mapped and unmapped individually. Smaller ones are reused, which includes the
    /// buffers of up to 16 MiB for large records. Mapping those anew costs a fifth of a node's CPU time in page faults.
    private static let mappedBytesMin = 20 << 20

    /// Call once, at the start of the process. The allocator then reuses network buffers of 64 KiB and more instead of returning them to
    /// the kernel each time, which cuts the cost of large frames to a third.
    package static func apply() {
        // The C library ignores settings that it does not support, and correctness does not depend on them.
        _ = martlet_tune_malloc(32 << 20, 64 << 20, mappedBytesMin)
    }

    /// Returns free memory to the kernel, for example after startup, which reads the whole journal and keeps little. Takes milliseconds.
    package static func giveBack() {
        // With the usual settings, the arena of each thread would keep up to 64 MiB.
        _ = martlet_tune_malloc(0, 0, mappedBytesMin)
        arenas.shrinkArenas()
        apply()
        martlet_trim_malloc()
    }
}
