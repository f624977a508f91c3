import Environment
import Testing
import TextCoding

struct URLTextTests {
    @Test func onlyUnreservedCharactersStayAsTheyAre() {
        #expect(PercentEncoding.encode("aZ0-._~ +/*%é\0") == "aZ0-._~%20%2B%2F%2A%25%C3%A9%00")
        #expect(PercentEncoding.encode("a/b c", keepingSlashes: true) == "a/b%20c")
    }

    @Test func anyNameSurvivesEncoding() {
        var random = SeededRandom(seed: 1)
        let alphabet = Array("%+ &/aF0\u{0}\u{19}\u{301}\u{FEFF}é日".unicodeScalars)
        for _ in 0..<500 {
            let name = String(String.UnicodeScalarView((0..<8).compactMap { _ in alphabet.randomElement(using: &random) }))
            #expect(PercentEncoding.decode(PercentEncoding.encode(name), plusIsSpace: true).map { Array($0.utf8) } == Array(name.utf8))
        }
    }

    @Test func aPlusIsASpaceOnlyOnRequest() {
        #expect(PercentEncoding.decode("a+b") == "a+b" && PercentEncoding.decode("a+%2b", plusIsSpace: true) == "a +")
    }

    @Test(arguments: ["%", "%4", "%zz", "%FF"]) func aMalformedEscapeIsRejected(text: String) {
        #expect(PercentEncoding.decode(text) == nil)
    }

    @Test func base64MayHaveEitherAlphabetAndLackItsPadding() {
        for text in ["-_8", "-_8=", "+/8", "+/8="] { #expect(Base64URL.decode(text) == [0xFB, 0xFF]) }
        for text in ["A", "A=A=", "QQ !"] { #expect(Base64URL.decode(text) == nil) }
    }
}
