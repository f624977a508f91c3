import RecordFormats
import SchemaRegistry
import Testing

@Suite struct LookUpCacheTests {
    @Test func aFullCacheKeepsNoFurtherResponse() {
        let cache = LookUpCache(RegistryImage())
        let response = RegistryResponse(String(repeating: "x", count: 400_000))
        let targets = ["/schemas/ids/1", "/schemas/ids/2", "/schemas/ids/3"]
        for target in targets { cache.keep(response, to: target) }
        #expect(targets.map { cache.response(to: $0) != nil } == [true, true, false])
    }
}
