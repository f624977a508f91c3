import SwiftProtobuf
import Testing

@testable import SeaweedMQ

/// As the filer of SeaweedFS 4.18 writes it; the fields that stay empty are cut short.
func listing(_ files: [(name: String, size: Int64, highest: Int64?)], volume: Int32 = 1) -> String {
    let entries = files.map { file in
        let bytes = file.highest.map { number in (0..<8).reversed().map { UInt8(truncatingIfNeeded: number >> ($0 * 8)) } }
        let attributes = bytes.map { #","offset_max":"\#(base64($0))""# } ?? ""
        return
            #"{"FullPath":"/topics/a/b/v2026-12-24-21-29-35/0000-1260/\#(file.name)","Mtime":"2026-12-24T21:29:40Z","Mode":420,"Mime":"","#
            + #""GroupNames":null,"Md5":null,"FileSize":\#(file.size),"Inode":0,"Extended":{"buffer_start":"AAAAAAAAAAU="\#(attributes)},"#
            + #""chunks":[{"file_id":"\#(volume),\#(file.name)","size":\#(file.size),"fid":{"volume_id":1,"file_key":1}}],"HardLinkId":null}"#
    }
    return #"{"Version":"30GB 4.18 ","Path":"/topics/a/b/v2026-12-24-21-29-35/0000-1260","Entries":[\#(entries.joined(separator: ","))],"#
        + #""Limit":1000,"LastFileName":"checkpoint.offset","ShouldDisplayLoadMore":false,"EmptyFolder":false}"#
}

func base64(_ bytes: [UInt8]) -> String {
    let digits = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/")
    var text = ""
    for start in stride(from: 0, to: bytes.count, by: 3) {
        let part = bytes[start..<min(start + 3, bytes.count)]
        let bits = part.reduce(0) { $0 << 8 | Int($1) } << (8 * (3 - part.count))
        text += (0..<4).map { $0 <= part.count ? String(digits[bits >> (18 - 6 * $0) & 63]) : "=" }.joined()
    }
    return text
}

func entries(_ files: [(name: String, size: Int64, highest: Int64?)]) throws -> [MQListing.Entry] {
    var options = JSONDecodingOptions()
    options.ignoreUnknownFields = true
    return try MQListing(jsonString: listing(files), options: options).entries
}

@Test func theFilersListingIsParsed() throws {
    let files = try entries([("2026-12-24-21-29-36", 163, nil), ("2026-12-24-21-29-43", 123, 8)])
    #expect(files.map(\.name) == ["2026-12-24-21-29-36", "2026-12-24-21-29-43"])
    #expect(files.flatMap(\.chunks).map(\.size) == [163, 123])
    #expect(files[1].attributes["offset_max"].map(Array.init) == [0, 0, 0, 0, 0, 0, 0, 8])
}
