import Environment
import Testing

@testable import KafkaProtocol

struct SortedNameTableTests {
    @Test func itAgreesWithADictionaryWhileItGrowsAndShrinks() {
        var random = SeededRandom(seed: 7)
        var table = SortedNameTable<Int>()
        var model = NameTable<Int>()
        for removedOfTen in [1, 5, 10] {
            let (copy, copied) = (table, model.inOrder)
            for step in 0..<4000 {
                let name = "generated-name-\(Int.random(in: 0..<1000, using: &random))"
                if Int.random(in: 0..<10, using: &random) < removedOfTen {
                    (table[name], model[name]) = (nil, nil)
                } else if step.isMultiple(of: 2) {
                    (table[name], model[name]) = (step, step)
                } else {
                    table[name, default: 1] += step
                    model[name, default: 1] += step
                }
                #expect(table[name] == model[name] && table.count == model.count)
            }
            #expect(table.elementsEqual(model.inOrder, by: ==) && copy.elementsEqual(copied, by: ==))
            #expect(Array(sequence(first: nil) { table.name(after: $0).map(Optional.some) }.dropFirst()) == model.names)
            #expect(table.chunks.count <= 1 + table.count / 16, "small chunks are merged")
        }
    }

    @Test func namesAreComparedByTheirBytes() {
        let table: SortedNameTable<Int> = ["caf\u{E9}": 1, "cafe\u{301}": 2, "caf": 3, "": 4]
        #expect(table.map(\.value) == [4, 3, 2, 1])
        #expect(table.name(after: "cab") == "caf" && table.name(after: "d") == nil)
    }

    @Test func aChangeAfterACopyDuplicatesOneChunk() {
        var table = SortedNameTable<Int>()
        for number in 0..<2000 { table["\(number)"] = number }
        let copy = table
        table["500"] = 0
        func storage(_ table: SortedNameTable<Int>) -> [Int] {
            table.chunks.map { $0.values.withUnsafeBytes { Int(bitPattern: $0.baseAddress) } }
        }
        #expect(zip(storage(table), storage(copy)).count { $0 != $1 } == 1 && table != copy)
    }
}
