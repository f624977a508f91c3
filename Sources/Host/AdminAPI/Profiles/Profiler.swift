import CProfiler
import Glibc

/// A running profile of this process. Only one of each kind can exist at a time, and it must be finished exactly once.
struct Profiler: Sendable {
    enum Kind: Sendable {
        case cpu
        /// The memory in use, and the allocations while the profile runs.
        case memory
    }

    enum Failure: Error {
        case busy
        /// Only the statically linked program wraps malloc.
        case unsupported
        case system(String)
    }

    private let kind: Kind
    /// The address of the C profile, which is thread-safe.
    private let handle: UInt

    /// Its first use starts the sampling of memory, which lasts as long as the process. 0, or the errno that prevents it.
    static let memorySampling = startSamplingMemory()

    private static func startSamplingMemory() -> Int32 { martlet_sample_memory() }

    init(_ kind: Kind) throws(Failure) {
        var code: Int32 = kind == .memory ? Self.memorySampling : 0
        guard code == 0, let profile = kind == .cpu ? martlet_profile_cpu(&code) : martlet_profile_memory(&code) else {
            switch code {
            case EBUSY: throw .busy
            case ENOTSUP: throw .unsupported
            default: throw .system(String(cString: strerror(code)))
            }
        }
        self.kind = kind
        handle = UInt(bitPattern: profile)
    }

    /// Stops sampling and looks up the functions. Blocks on the disk.
    func finish() -> PprofProfile {
        guard let profile = OpaquePointer(bitPattern: handle) else { preconditionFailure("a running profile has an address") }
        martlet_profile_stop(profile)
        defer { martlet_profile_free(profile) }
        let period = kind == .cpu ? Int64(MARTLET_CPU_SAMPLE_MICROSECONDS) * 1000 : Int64(MARTLET_MEMORY_SAMPLE_BYTES)
        var samples: [PprofProfile.Sample] = []
        for index in 0..<Int(MARTLET_STACKS_MAX) {
            let stack = martlet_profile_stack(profile, index)
            guard stack.count > 0 || stack.live_count > 0 else { continue }
            let values =
                kind == .cpu ? [stack.count, stack.count * period] : [stack.count, stack.bytes, stack.live_count, stack.live_bytes]
            let frames = Array(UnsafeBufferPointer(start: stack.frames, count: stack.depth))
            // The stacks that found no room have no frames, and pprof would leave them out of its views.
            samples.append(PprofProfile.Sample(addresses: frames.isEmpty ? [0] : frames, values: values))
        }
        return PprofProfile(kind: kind, period: period, samples: samples, functions: Self.functions(in: samples))
    }

    private static func functions(in samples: [PprofProfile.Sample]) -> [UInt: String] {
        let addresses = Set(samples.flatMap(\.addresses)).sorted()
        guard !addresses.isEmpty else { return [:] }
        var names = [UnsafeMutablePointer<CChar>?](repeating: nil, count: addresses.count)
        martlet_name_functions(addresses, addresses.count, &names)
        var functions: [UInt: String] = [:]
        for case (let address, let name?) in zip(addresses, names) {
            functions[address] = String(cString: name)
            free(name)
        }
        return functions
    }
}
