import Environment
import Gateway
import Testing

@Suite struct RecentlyLoggedTests {
    @Test func eachKeyIsLoggedOnceInTenMinutesAndKeysAreLimited() {
        var logged = RecentlyLogged<String>(keysMax: 2)
        let lines: [(String, Int)] = [("a", 0), ("a", 1), ("b", 2), ("c", 3), ("a", 599), ("a", 600), ("b", 601), ("c", 602)]
        let allowed = lines.map { logged.allows($0.0, at: .origin + .seconds($0.1)) }
        #expect(allowed == [true, false, true, false, false, true, false, true])
    }
}
