import SchemaModel
import Testing

@testable import schema_compiler

/// Layouts: how types of our own are written as bytes.
@Suite struct LayoutTests {
    private static let text = """
        # What it is.
        import Raft

        struct Heartbeat
          commit LogIndex
          _round [UInt64] 2+ = []

        enum Answer
          0 gone
          # A comment among cases.
          1 accepted
            _match LogIndex
          5 later 3+
            after Int64
        """

    @Test func aFileIsReadWithAllItsFacts() throws {
        #expect(try LayoutParser.reads(Self.text))
        #expect(try !LayoutParser.reads("api X 1\n\nrequest 0-1"))
        let file = try LayoutParser(Self.text)
        #expect(file.imports == ["Raft"])
        #expect(
            file.layouts == [
                Layout(
                    type: "Heartbeat",
                    shape: .structure([
                        .init(name: "commit", type: "LogIndex"),
                        .init(name: "round", hasLabel: false, type: "[UInt64]", since: 2, defaultValue: "[]"),
                    ])),
                Layout(
                    type: "Answer",
                    shape: .enumeration([
                        .init(number: 0, name: "gone"),
                        .init(number: 1, name: "accepted", fields: [.init(name: "match", hasLabel: false, type: "LogIndex")]),
                        .init(number: 5, name: "later", since: 3, fields: [.init(name: "after", type: "Int64")]),
                    ])),
            ])
    }

    /// What nodes of an older release do not know they are not told.
    @Test func newerFieldsAreOmittedFromOlderVersions() throws {
        let file = try LayoutParser(Self.text)
        let source = LayoutEmitter.source(of: file.layouts, imports: file.imports, origin: "Test.schema")
        let expected = [
            "let round = try version >= 2 ? [UInt64](from: &reader, version: version) : []", "self.init(commit: commit, round)",
            "if version >= 2 { self.round.write(to: &writer, version: version) }", "case 5 where version >= 3:",
            "self = .later(after: after)", "guard version >= 3 else { return writer.fail() }",
        ]
        for line in expected { #expect(source.contains(line + "\n"), "\(line)") }
    }

    @Test(arguments: [
        ("struct", 1), ("struct A\n  x", 2), ("struct A\n  x Int 2+", 2), ("struct A\n  x Int 2 = 0", 2), ("struct A\n  _ Int", 2),
        ("struct A\n  x Int\n  x Int", 3), ("struct A\n    x Int", 2), ("enum A\n  gone", 2), ("enum A\n  -1 gone", 2),
        ("enum A\n  0 a\n  0 b", 3), ("enum A\n  0 a\n  1 a", 3), ("enum A\n  0 a 3", 2), ("struct A\nenum A", 2), ("import A\ntype B", 2),
        ("struct A\n  x Int\n    y Int", 3),
    ])
    func anErrorNamesItsLine(text: String, line: Int) {
        let error = #expect(throws: SchemaError.self) { try LayoutParser(text) }
        #expect(error?.line == line, "\(text): \(String(describing: error))")
    }
}
