import Environment
import Foundation
import TestTraits
import Testing

@testable import Platform

@Suite(.realTime) struct PosixDiskTests {
    let temporary: TemporaryDirectory
    let disk: PosixDisk

    init() throws {
        temporary = try TemporaryDirectory()
        disk = try PosixDisk(directory: temporary.path + "/a/data")
    }

    private func write(_ bytes: [UInt8], at offset: Int64, to file: any DiskFile) throws {
        try bytes.withUnsafeBytes { try file.write(at: offset, [$0]) }
    }

    private func contents(_ file: any DiskFile) throws -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: Int(try file.size()) + 16)
        let count = try bytes.withUnsafeMutableBytes { try file.read(at: 0, into: $0) }
        return Array(bytes[..<count])
    }

    @Test func aLongSyncReportsItsProgress() throws {
        let file = try disk.open("segment", .create)
        let bytes = [UInt8](repeating: 7, count: (3 << 20) + 500)
        try write(bytes, at: 0, to: file)
        try file.sync()
        #expect(disk.traffic == DiskTraffic(written: Int64(bytes.count)), "a plain sync, such as the journal's, reports none")
        try file.syncAppended(from: 100)
        // Three whole pieces count when they are queued and when they are stored.
        #expect(disk.traffic.writtenOut == (6 << 20) + 400)
    }

    @Test func pacedWritesAndReadsKeepEveryByte() throws {
        let file = try disk.open("segment", .create)
        let bytes = (0..<700_001).map { UInt8($0 % 251) }
        try write(bytes, at: 0, to: file)
        disk.pacer.adoptJournalThread()
        try DiskPacer.$isInBackground.withValue(true) {
            disk.pacer.noteSync(begunAt: MachineClock().now)
            disk.pacer.noteSync(begunAt: MachineClock().now + .milliseconds(-50))
            try file.writeOut(from: 0, count: bytes.count)
            try file.sync()
            file.dropFromMemory(from: 0, count: bytes.count)
            let read = try contents(file)
            #expect(read == bytes)
        }
    }

    @Test func aFileThatWasCreatedAheadIsEmptyAndReplacesNoOther() async throws {
        try write([1, 2], at: 0, to: try disk.createPromptly("first"))
        for (name, expected) in [("second", [UInt8]()), ("first", [1, 2])] {
            for _ in 0..<3000 where disk.spares.count == 0 { try await Task.sleep(for: .milliseconds(10)) }
            #expect(disk.spares.count > 0)
            #expect(try contents(disk.createPromptly(name)) == expected)
        }
        #expect(try disk.list("").sorted() == ["first", "lock", "second"])
    }

    @Test func aWriteForOverwritingStoresEveryByteInItsPlace() throws {
        let file = try disk.open("file", .create)
        let bytes: [UInt8] = (0..<70_000).map { UInt8($0 % 251) }
        let ranges: [Range<Int>] = [0..<12, 12..<12, 12..<32_780, 32_780..<70_000]
        try bytes.withUnsafeBytes { all in
            try file.writeForOverwriting(at: 2, ranges.map { UnsafeRawBufferPointer(rebasing: all[$0]) })
        }
        let expected: [UInt8] = [0, 0] + bytes
        #expect(try contents(file) == expected)
    }

    @Test func otherUsersHaveNoAccessToNewFilesAndDirectories() throws {
        try disk.createDirectory("one/two")
        _ = try disk.open("one/two/file", .create)
        for path in ["", "lock", "one", "one/two", "one/two/file"] {
            let mode = try FileManager.default.attributesOfItem(atPath: "\(temporary.path)/a/data/\(path)")[.posixPermissions] as? Int
            #expect(try #require(mode) & 0o027 == 0, "\(path)")
        }
    }

    @Test func cachedDataIsReportedAsCached() throws {
        let file = try disk.open("cached", .create)
        try write([UInt8](repeating: 7, count: 100_000), at: 0, to: file)
        try file.sync()
        #expect(file.isInMemory(from: 5000, count: 90_000) && file.isInMemory(from: 100_000, count: 0))
        // Nobody has written or read what lies beyond.
        try file.truncate(to: 1_000_000)
        #expect(!file.isInMemory(from: 200_000, count: 500_000) && !file.isInMemory(from: 5000, count: 500_000))
    }

    @Test func piecesAreWrittenInOrderWhateverTheirNumberAndSize() throws {
        let file = try disk.open("pieces", .create)
        var all: [UInt8] = []
        // More pieces than one system call takes, some of them empty.
        let sizes = (0..<2500).map { $0 % 7 == 0 ? 0 : ($0 * 37) % 300 }
        for (number, size) in sizes.enumerated() { all += [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: size) }
        try all.withUnsafeBytes { bytes in
            var pieces: [UnsafeRawBufferPointer] = []
            var from = 0
            for size in sizes {
                pieces.append(UnsafeRawBufferPointer(rebasing: bytes[from..<from + size]))
                from += size
            }
            try file.write(at: 0, pieces)
        }
        #expect(try contents(file) == all)
        try file.write(at: 5, [])
        #expect(try contents(file) == all)
    }

    @Test func anOpenOrLinkedFileKeepsItsBytes() throws {
        let reader = try disk.open("read", .create)
        try disk.open("linked", .create).truncate(to: 20 << 20)
        try reader.truncate(to: 20 << 20)
        try FileManager.default.linkItem(atPath: disk.directory + "/linked", toPath: disk.directory + "/backup")
        try disk.remove("linked")
        try disk.remove("read")
        #expect(try reader.size() == 20 << 20)
        #expect(try disk.open("backup", .read).size() == 20 << 20)
    }

    @Test func dataWrittenInPartsIsReadBack() throws {
        let file = try disk.open("parts", .create)
        for part in 0..<3 {
            try write([UInt8](repeating: UInt8(part), count: 5_000), at: Int64(part) * 5_000, to: file)
            try file.writeOut(from: Int64(part) * 5_000, count: 5_000)
        }
        try file.sync()
        #expect(try contents(file) == (0..<3).flatMap { [UInt8](repeating: UInt8($0), count: 5_000) })
    }

    @Test func aReadEndsAtTheEndOfTheFile() throws {
        let file = try disk.open("short", .create)
        try write([1, 2, 3], at: 2, to: file)
        #expect(try contents(file) == [0, 0, 1, 2, 3])
        var bytes = [UInt8](repeating: 9, count: 4)
        #expect(try bytes.withUnsafeMutableBytes { try file.read(at: 4, into: $0) } == 1)
        #expect(try bytes.withUnsafeMutableBytes { try file.read(at: 50, into: $0) } == 0)
        try file.truncate(to: 3)
        try file.sync()
        #expect(try contents(file) == [0, 0, 1])
    }

    @Test func aMissingFileIsNotMadeByReading() throws {
        #expect { try disk.open("missing", .read) } throws: { ($0 as? DiskError)?.kind == .notFound }
        #expect { try disk.open("missing", .readWrite) } throws: { ($0 as? DiskError)?.kind == .notFound }
        #expect(try !disk.exists("missing"))
        #expect { try disk.remove("missing") } throws: { ($0 as? DiskError)?.kind == .notFound }
    }

    @Test func namesAreMadeListedRenamedAndRemoved() throws {
        try disk.createDirectory("x/y/z")
        try disk.createDirectory("x/y/z")
        for name in ["b", "a", "c"] { _ = try disk.open("x/y/\(name)", .create) }
        #expect(try disk.list("x/y") == ["a", "b", "c", "z"])
        try write([7], at: 0, to: disk.open("x/y/a", .readWrite))
        try disk.rename("x/y/a", to: "x/y/c")
        try disk.syncDirectory("x/y")
        #expect(try contents(disk.open("x/y/c", .read)) == [7])
        try disk.remove("x/y/z")
        try disk.remove("x/y/b")
        #expect(try disk.list("x/y") == ["c"])
        #expect(throws: DiskError.self) { try disk.remove("x/y") }
        #expect(try disk.exists("x/y/c"))
    }

    @Test func theEmptyPathIsTheDataDirectory() throws {
        _ = try disk.open("file", .create)
        #expect(try disk.list("") == ["file", "lock"])
        #expect(try disk.exists(""))
        try disk.createDirectory("")
        try disk.syncDirectory("")
    }

    @Test func aRemovedFileIsReadableAsLongAsItIsOpen() throws {
        let file = try disk.open("gone", .create)
        try write([1, 2], at: 0, to: file)
        try disk.remove("gone")
        #expect(try contents(file) == [1, 2])
    }

    @Test func aFullDeviceIsDistinguishedFromOtherErrors() throws {
        // /dev/full refuses every write with ENOSPC.
        try FileManager.default.createSymbolicLink(atPath: disk.directory + "/full", withDestinationPath: "/dev/full")
        let file = try disk.open("full", .readWrite)
        #expect { try write([1], at: 0, to: file) } throws: { ($0 as? DiskError)?.kind == .noSpace }
        #expect {
            try [1, 2].withUnsafeBytes { try file.write(at: 0, [$0, $0]) }
        } throws: { ($0 as? DiskError)?.kind == .noSpace }
        #expect(try disk.freeBytes() > 0)
        #expect(try disk.totalBytes() >= disk.freeBytes())
    }

    @Test func aDirectoryInUseIsRefusedByName() throws {
        #expect {
            _ = try PosixDisk(directory: disk.directory)
        } throws: { error in
            guard case .locked(let directory)? = error as? DataDirectoryError else { return false }
            return directory == disk.directory && "\(error)".contains(directory)
        }
    }

    @Test func aDirectoryIsFreeAgainWhenItsLastUserIsGone() throws {
        let path = temporary.path + "/again"
        var first: PosixDisk? = try PosixDisk(directory: path)
        var file: (any DiskFile)? = try first?.open("f", .create)
        first = nil
        #expect(throws: DataDirectoryError.self) { _ = try PosixDisk(directory: path) }
        #expect(file != nil)
        file = nil
        _ = try PosixDisk(directory: path)
    }

    @Test func aFileInTheWayOfADirectoryIsRefused() throws {
        _ = try disk.open("file", .create)
        #expect(throws: DataDirectoryError.self) { _ = try PosixDisk(directory: disk.directory + "/file") }
    }
}
