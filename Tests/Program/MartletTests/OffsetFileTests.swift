import Environment
import Testing
import TextCoding

@testable import NodeConfig
@testable import ClusterTools

/// Files of offsets as people's programs save them.
struct OffsetFileTests {
    private static let rows = [
        OffsetLine(topic: "orders", partition: 0, offset: 3), OffsetLine(topic: "orders", partition: 1, offset: 5),
        OffsetLine(topic: "bills", partition: 0, offset: 7),
    ]
    private static let csv = "orders,0,3\norders,1,5\nbills,0,7\n"

    private func read(_ text: String) throws -> [OffsetLine] { try OffsetLine.read(WrittenText.decode(Array(text.utf8))) }

    @Test(arguments: [
        csv, "\u{FEFF}" + csv, csv.replacing("\n", with: "\r\n"), csv.replacing("\n", with: "\r"),
        csv.replacing(",", with: ";"), csv.replacing(",", with: "\t"), csv.replacing(",", with: ", "),
        csv.replacing("\n", with: ",\n"), csv.replacing("\n", with: ",,\n"),
        "\"orders\",\"0\",\"3\"\n\"orders\",\"1\",\"5\"\n\"bills\",\"0\",\"7\"",
        "sep=;\n" + csv.replacing(",", with: ";"), "orders,0,3E+00\norders,1,5.0\nbills,0,7\n",
        "\n" + csv.replacing("\n", with: "\n\n") + ",,\n\"\",,\n",
        "topic,partition,offset\n" + csv, "Topic,Partition,Current-Offset\n" + csv,
        "Offsets before the move\nby Anna, who knows\n\ntopic,partition,offset\n" + csv,
        "partition;topic;offset;lag\n0;orders;3;0\n1;orders;5;0\n0;bills;7;12\n",
        "topic,partition,offset\norders,0,3\ntopic,partition,offset\norders,1,5\nbills,0,7.0",
    ])
    func everySpellingOfATableMeansTheSame(_ text: String) throws { #expect(try read(text) == Self.rows) }

    @Test func offsetsOfSeveralGroupsNameTheirs() throws {
        let lines = try read("\"a,\"\"b\",g,0,9\r\nf,t,1,\"1,234,567\"\n")
        #expect(
            lines == [
                OffsetLine(group: "a,\"b", topic: "g", partition: 0, offset: 9),
                OffsetLine(group: "f", topic: "t", partition: 1, offset: 1_234_567),
            ])
        #expect(try OffsetLine.read(lines[0].csv) == [lines[0]])
        #expect(Self.rows[0].csv == "orders,0,3")
        #expect(try read("Consumer Group,topic,partition,offset\ng,t,0,1") == [OffsetLine(group: "g", topic: "t", partition: 0, offset: 1)])
    }

    @Test(arguments: [
        "{\"group\":\"g\",\"topic\":\"t\",\"partition\":1,\"offset\":7,\"metadata\":\"{\\\"}\"}\n\n{\"topic\":\"t\",\"partition\":2,\"offset\":8}\n",
        "[{\"group\":\"g\",\"topic\":\"t\",\"partition\":1,\"offset\":7,\"metadata\":\"{\\\"}\"},{\"topic\":\"t\",\"partition\":2,\"offset\":8}]",
        "[\n  {\n    \"group\": \"g\",\n    \"topic\": \"t\", \"partition\": 1,\n \"offset\": 7, \"metadata\": \"{\\\"}\"\n  },\r\n {\"topic\":\"t\",\"partition\":2,\"offset\":8} ]",
    ])
    func everyFormOfJSONMeansTheSame(_ text: String) throws {
        #expect(
            try read(text) == [
                OffsetLine(group: "g", topic: "t", partition: 1, offset: 7, metadata: "{\"}"),
                OffsetLine(topic: "t", partition: 2, offset: 8),
            ])
    }

    @Test(arguments: [
        ("t,0,1\nt,0", "line 2: it has 2 columns, but the first row has 3: t,0"),
        ("t,0,1\nt,x,1", "line 2: partition: x is not a whole number"),
        ("t,0,1\nt,0,-1", "line 2: offset: -1 must not be negative"),
        ("t,0,1\n,0,1", "line 2: a name is missing: ,0,1"),
        ("t,0,1\n\nt,0,\"3,000\"", "line 3: offset: 3,000 may mean 3 or 3000: write it without a thousands separator"),
        ("t,0,1\nt,0,3,000", "line 2: it has 4 columns, but the first row has 3: t,0,3,000"),
        ("topic;partition;offset\nt;0;3.000", "line 2: offset: 3.000 may mean 3 or 3000: write it without a thousands separator"),
        (
            "t;0;1,23457E+12",
            "line 1: offset: 1,23457E+12 has lost its last digits in a spreadsheet: format that column as whole numbers, and save it again"
        ),
        ("Offsets\nt,0,1", "line 1: expected TOPIC,PARTITION,OFFSET or GROUP,TOPIC,PARTITION,OFFSET; found Offsets"),
        ("a,b,c,d,e", "line 1: expected TOPIC,PARTITION,OFFSET or GROUP,TOPIC,PARTITION,OFFSET; found a,b,c,d,e"),
        ("topic,partition,offset\nt,0,", "line 2: offset: an empty value is not a whole number"),
        ("t,0,1\nt,1,1\nt,0,2", "partition t-0 is listed twice, with offsets 1 and 2: remove one of them"),
        ("{}", "line 1: expected {\"group\":..,\"topic\":..,\"partition\":..,\"offset\":..}"),
        ("[\n{\"topic\":\"t\",\"partition\":-1,\"offset\":0}]", "line 2: partition and offset must not be negative"),
        (
            "{\"topic\":\"t\",\"partition\":1,\"offset\":0}\nt,0,1",
            "line 2: expected a JSON object; a file cannot mix CSV and JSON"
        ),
    ])
    func anInvalidOrAmbiguousOffsetIsRejectedWithItsLineAndReason(_ text: String, _ message: String) {
        let error = #expect(throws: OffsetLine.Malformed.self) { _ = try read(text) }
        #expect(error?.description == message)
    }

    @Test func lettersOfAnOldEncodingMatterOnlyInNames() throws {
        let umlaut: [UInt8] = [0xFC]
        let title = Array("f".utf8) + umlaut + Array("r alle\ntopic,partition,offset\n".utf8) + Array(Self.csv.utf8)
        #expect(try OffsetLine.read(WrittenText.decode(title)) == Self.rows)
        let name = Array("g".utf8) + umlaut + Array(",t,0,1".utf8)
        let error = #expect(throws: OffsetLine.Malformed.self) { _ = try OffsetLine.read(WrittenText.decode(name)) }
        #expect(error?.description.hasPrefix("line 1: it has characters that cannot be decoded: save the file as UTF-8") == true)
    }

    @Test func anOversizedFileIsRejected() throws {
        let error = #expect(throws: FileProblem.self) { _ = try TextFile.read("/dev/zero") }
        #expect(error?.description == "it is larger than 1MiB")
    }
}
