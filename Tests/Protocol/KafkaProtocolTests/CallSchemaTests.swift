import SchemaModel
import Testing

@testable import schema_compiler

/// Schemas of calls between nodes.
@Suite struct CallSchemaTests {
    @Test func theSourceHasEveryOption() throws {
        let schema = try CallSchema(
            """
            import Raft

            # Does something.
            call SomeCall 200
              # How long.
              _time Duration as Milliseconds
              id Int64 first
              isNew Bool trailing = false
              count Int32 trailing = 0
              -> [Term] bare failsWithNode
            """)
        let source = CallEmitter.source(of: schema, origin: "Test.schema")
        let expected = [
            "/// Does something.\npackage struct SomeCall: PeerCall {", "kind: UInt8 = 200", "Response = [Term]",
            "responseRepeatsKind = false", "failsWithNode = true", "/// How long.\n    package var time: Duration",
            "let id = try Int64(from: &reader)\n        let time = try Milliseconds.read(from: &reader)",
            "let isNew = try reader.isAtEnd ? false : Bool(from: &reader)", "self.init(time, id: id, isNew: isNew, count: count)",
            "if self.isNew != false || self.count != 0 { self.isNew.write(to: &writer) }",
        ]
        for line in expected { #expect(source.contains(line + "\n"), "\(line)") }
    }

    @Test func twoRequestsCannotShareAKind() throws {
        let schema = try CallSchema("notification A 200\nnotification B 200")
        #expect(throws: SchemaCompiler.Failure.self) { try CallEmitter.table(of: schema.definitions) }
    }

    @Test(arguments: [
        ("call A", 1), ("call A 127\n  -> Bool", 1), ("call A 200\n  x Bool", 1), ("call A 200\n  -> Bool quickly", 2),
        ("notification A 200\n  -> Bool", 2), ("type A\n  x Bool trailing", 2), ("type A\n  x Bool trailing = false\n  y Bool", 3),
        ("type A\n  x Bool as", 2), ("type A\n  x Bool\n  x Bool", 3), ("type A\nenum A", 2), ("enum A\n  0 a\n  0 b", 3),
        ("struct A sealed", 1), ("type A\n    x Bool", 2),
    ])
    func anErrorNamesItsLine(text: String, line: Int) {
        let error = #expect(throws: SchemaError.self) { try CallSchema(text) }
        #expect(error?.line == line, "\(text): \(String(describing: error))")
    }
}
