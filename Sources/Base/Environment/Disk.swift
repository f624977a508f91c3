/// The disk of a node: a flat set of paths below one data directory.
///
/// Every call is synchronous and may block. The journal and the checkpoints call it from a worker thread (``Lane``). Partition logs write
/// to the page cache from their core. Paths are relative to the data directory, with `/` between components.
///
/// After a crash, any subset of the bytes written since a file's last successful ``DiskFile/sync()`` may survive, torn at any point. Any
/// prefix of the creations, renames and removals since a directory's last ``syncDirectory(_:)`` may survive.
public protocol Disk: Sendable {
    /// Creates the directory and its parents; no error if it exists.
    func createDirectory(_ path: String) throws(DiskError)
    /// The names (not paths) in a directory, sorted by bytes.
    func list(_ directory: String) throws(DiskError) -> [String]
    func exists(_ path: String) throws(DiskError) -> Bool
    /// What the file system knows about a file apart from its contents; nil for a disk that does not keep that.
    func identity(ofFile path: String) throws(DiskError) -> FileIdentity?
    /// - Throws: ``DiskError`` of kind `.notFound` if `mode` is not `.create` and there is no such file.
    func open(_ path: String, _ mode: OpenMode) throws(DiskError) -> any DiskFile
    /// Like ``open(_:_:)`` with ``OpenMode/create``, for a caller that must not wait. The disk may use a file that it has created ahead.
    func createPromptly(_ path: String) throws(DiskError) -> any DiskFile
    /// Removes a file, or an empty directory.
    func remove(_ path: String) throws(DiskError)
    /// Atomically renames `from` to `to`, replacing any existing file.
    func rename(_ from: String, to: String) throws(DiskError)
    /// Gives a file a second name (a hard link). Its bytes stay until both names are removed.
    /// - Throws: also if the file system has no hard links.
    func link(_ path: String, as name: String) throws(DiskError)
    /// Makes a directory's entries durable. It works without a free file descriptor.
    func syncDirectory(_ path: String) throws(DiskError)
    /// Bytes that can still be written.
    func freeBytes() throws(DiskError) -> Int64
    /// The size of the volume, including space that other programs use.
    func totalBytes() throws(DiskError) -> Int64
    /// Whether files in the directory can be overwritten when the disk is full. False on a copy-on-write file system, unless copy-on-write
    /// can be disabled for new files in the directory. In that case this call disables it.
    func keepsSpace(ofFilesIn directory: String) throws(DiskError) -> Bool
    /// Tells the disk that a file has grown by delayed bytes. It may then write all of its dirty pages, so only a caller that leaves few
    /// of them should call this. Does not block.
    func noteDelayedWrite()
    /// The newest failure since the last call to open or create a file for lack of a descriptor, an inode or space. Does not block.
    func takeShortage() -> DiskError?
    /// Zero for a disk that does not count. Does not block.
    var traffic: DiskTraffic { get }
    /// The bytes per second that background work may write without delaying the journal; nil if there is no limit now. Does not block.
    var backgroundRate: Int64? { get }
}

/// What tells a file from its copies. The file system assigns these values, and no backup tool can set them.
public struct FileIdentity: Sendable, Equatable {
    /// A new file may get the number of a removed one. Some overlay and network file systems renumber all files at each mount.
    public var inode: UInt64
    /// When the file was created, in nanoseconds since 1970; nil if the file system does not report it.
    public var birthTime: Int64?
    /// When the file's contents, names, owner or mode last changed, in nanoseconds since 1970.
    public var changeTime: Int64

    public init(inode: UInt64, birthTime: Int64?, changeTime: Int64) {
        self.inode = inode
        self.birthTime = birthTime
        self.changeTime = changeTime
    }
}

/// Bytes that have gone to a disk since it was opened.
public struct DiskTraffic: Sendable, Equatable {
    /// Written to any file.
    public var written: Int64
    /// Queued for the device or stored by it, in ``DiskFile/syncAppended(from:)``. A byte may count at both steps, and when it is queued
    /// ahead of that call. The number grows while that call blocks, so it tells a busy disk from one that hangs.
    public var writtenOut: Int64

    public init(written: Int64 = 0, writtenOut: Int64 = 0) {
        self.written = written
        self.writtenOut = writtenOut
    }
}

public enum OpenMode: Sendable {
    case read
    case readWrite
    /// Read and write. Creates the file if it is missing, and does not truncate an existing one.
    case create
}

/// An open file. Closed when released.
public protocol DiskFile: AnyObject, Sendable {
    var path: String { get }
    func size() throws(DiskError) -> Int64
    /// Reads up to `into.count` bytes; fewer only at the end of the file.
    func read(at offset: Int64, into: UnsafeMutableRawBufferPointer) throws(DiskError) -> Int
    /// Writes the pieces consecutively from `offset`, in one system call if possible. Grows the file as needed.
    func write(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) throws(DiskError)
    /// Like ``write(at:_:)``, for a range that many small, synced writes will overwrite.
    func writeForOverwriting(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) throws(DiskError)
    /// Allocates disk space for a range without changing the file's size, so that a write to it cannot fail for lack of space.
    /// ``truncate(to:)`` frees the space past the file's end, even if the size stays the same.
    /// - Returns: false if the disk is full, or if the file system cannot guarantee that.
    func allocate(_ range: Range<Int64>) -> Bool
    func truncate(to size: Int64) throws(DiskError)
    /// Makes all writes durable (`fdatasync`). After an error the file's state is unknown: the node must stop and must not retry the sync.
    func sync() throws(DiskError)
    /// Like ``sync()``, for a file that may have many unsynced bytes from `offset` on. Its progress shows in ``Disk/traffic``.
    func syncAppended(from offset: Int64) throws(DiskError)
    /// Starts writeback of this range and waits for it. The bytes are durable only after ``sync()``, which then has little left to do.
    /// Flushing everything in one sync would delay the syncs of other files.
    func writeOut(from offset: Int64, count: Int) throws(DiskError)
    /// Advises the system to start writeback of this range. The syncs of several files then wait for the disk together. It does not block
    /// a core.
    func startWriteOut(from offset: Int64, count: Int)
    /// Whether the OS reports this range as in the page cache, so that reading it does not block on the disk.
    func isInMemory(from offset: Int64, count: Int) -> Bool
    /// Advises the system that these bytes will not be read again soon.
    func dropFromMemory(from offset: Int64, count: Int)
    /// The file as the page cache has it now, for sending bytes that were just verified. Later damage to the disk does not change them.
    var cached: any DiskFile { get }
    /// The POSIX descriptor, for `sendfile`; nil in the simulator.
    var descriptor: Int32? { get }
}

extension DiskFile {
    public func writeForOverwriting(at offset: Int64, _ pieces: [UnsafeRawBufferPointer]) throws(DiskError) {
        try write(at: offset, pieces)
    }

    /// For a file that cannot allocate space ahead.
    public func allocate(_ range: Range<Int64>) -> Bool { false }

    public func syncAppended(from offset: Int64) throws(DiskError) { try sync() }

    /// For a file without a page cache.
    public func startWriteOut(from offset: Int64, count: Int) {}

    /// For a file without a page cache.
    public func dropFromMemory(from offset: Int64, count: Int) {}

    /// For a file whose page cache the operating system keeps.
    public var cached: any DiskFile { self }
}

public struct DiskError: Error, Sendable, CustomStringConvertible {
    public enum Kind: Sendable, Equatable {
        case notFound
        case noSpace
        case syncFailed
        /// The process has reached its limit of open files.
        case tooManyFiles
        /// Anything else, with its errno.
        case io(Int32)
    }

    public var kind: Kind
    public var operation: String
    public var path: String

    public init(_ kind: Kind, operation: String, path: String) {
        self.kind = kind
        self.operation = operation
        self.path = path
    }

    /// Space, inodes or descriptors have run out. Nothing is damaged, and the call can be retried.
    public var isShortage: Bool { kind == .noSpace || kind == .tooManyFiles }

    /// The process lacks the permission (EPERM or EACCES), which says nothing about other files.
    public var isDenied: Bool { kind == .io(1) || kind == .io(13) }

    /// The device could not return stored bytes.
    public var isReadFailure: Bool { if case .io = kind { operation == "read" } else { false } }

    public var description: String {
        switch kind {
        case .notFound: "\(operation) \(path): no such file or directory"
        case .noSpace: "\(operation) \(path): no space left on the device"
        case .syncFailed: "\(operation) \(path): sync failed; data written since the last sync may be lost"
        case .tooManyFiles: "\(operation) \(path): too many open files: raise the limit of this process (ulimit -n, LimitNOFILE)"
        case .io(let errno) where isDenied: "\(operation) \(path): permission denied (errno \(errno))"
        case .io(let errno): "\(operation) \(path): input/output error (errno \(errno))"
        }
    }
}

extension Disk {
    /// For a disk that needs no such hint.
    public func noteDelayedWrite() {}

    public func createPromptly(_ path: String) throws(DiskError) -> any DiskFile { try open(path, .create) }

    /// For a disk whose files cannot be copied.
    public func identity(ofFile path: String) throws(DiskError) -> FileIdentity? { nil }

    /// For a disk without hard links. The error is Linux's for such a file system: EPERM.
    public func link(_ path: String, as name: String) throws(DiskError) { throw DiskError(.io(1), operation: "link", path: path) }

    /// For a disk that does not record its failures.
    public func takeShortage() -> DiskError? { nil }

    public var traffic: DiskTraffic { DiskTraffic() }

    public var backgroundRate: Int64? { nil }

    /// Removes a file. A missing file is not an error.
    package func removeIfThere(_ path: String) throws(DiskError) {
        do throws(DiskError) {
            try remove(path)
        } catch {
            if error.kind != .notFound { throw error }
        }
    }

    /// Syncs a directory and all of its ancestors up to the data directory.
    public func syncPath(_ directory: String) throws(DiskError) {
        var path = directory[...]
        while !path.isEmpty {
            try syncDirectory(String(path))
            path = path.lastIndex(of: "/").map { path[..<$0] } ?? ""
        }
        try syncDirectory("")
    }
}
