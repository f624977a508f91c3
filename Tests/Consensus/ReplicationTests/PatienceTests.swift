import Environment
import Testing

@testable import Replication

struct PatienceTests {
    @Test func aShortSilenceIsAFalseAlarmButALongOneIsNot() {
        var patience = Patience()
        patience.noteReturn(afterSilenceOf: .seconds(3), at: .origin)
        #expect(patience.extra(at: .origin) == .zero)
        patience.noteReturn(afterSilenceOf: .seconds(2), at: .origin)
        #expect(patience.extra(at: .origin) == .seconds(2))
        #expect(patience.extra(at: Instant.origin + .seconds(60)) == .zero)
    }
}
