import KafkaProtocol
import Testing

@testable import Gateway

struct PrincipalTests {
    @Test func canonicallyEquivalentNamesAreDifferentPrincipals() {
        let principals = ["ren\u{E9}", "rene\u{301}", "ren\u{E9}"].map { Principal(name: $0) }
        #expect(principals[0] != principals[1] && principals[0] == principals[2] && Set(principals).count == 2)
    }

    @Test func aNameMayBeginWithACombiningAccent() {
        #expect(Principal(Name("User:\u{301}a:b")) == Principal(name: "\u{301}a:b"))
    }
}
