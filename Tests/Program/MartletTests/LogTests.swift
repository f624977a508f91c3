import DisplayText
import Testing

@testable import ClusterTools
@testable import NodeConfig
@testable import NodeServer

struct LogTests {
    @Test(arguments: [
        (0, "1970-01-01T00:00:00.007Z"), (951_782_400, "2000-02-29T00:00:00.007Z"), (951_868_800, "2000-03-01T00:00:00.007Z"),
        (1_709_251_199, "2024-02-29T23:59:59.007Z"), (1_735_689_599, "2024-12-31T23:59:59.007Z"),
        (4_107_542_400, "2100-03-01T00:00:00.007Z"),
    ])
    func timesAreThoseOfTheCalendar(seconds: Int, text: String) {
        #expect(LogTime.text(seconds: seconds, milliseconds: 7) == text)
    }

    @Test func aMessageIsOneLineWhateverItHolds() {
        let text = LineLogHandler.line(.text, time: "T", level: "info", message: "a\nb", metadata: [("k", "v")])
        #expect(text == "T info a\\nb k=v")
        let long = LineLogHandler.line(.text, time: "T", level: "info", message: String(repeating: "x", count: 40_000), metadata: [])
        #expect(long.utf8.count < 8300 && long.hasSuffix("x... (40000 bytes)"))
        let hostile = LineLogHandler.line(.text, time: "T", level: "info", message: "a\r\n\u{1B}[2J\u{9B}\u{202E}é\u{2028}", metadata: [])
        #expect(hostile == "T info a\\r\\n\\u001b[2J\\u009b\\u202eé\\u2028")
        let json = LineLogHandler.line(.json, time: "T", level: "info", message: "a\n\"b\"\u{1}\\", metadata: [])
        #expect(json == #"{"time":"T","level":"info","message":"a\n\"b\"\u0001\\"}"#)
        // To Swift a quote and an accent behind it are one character.
        let accent = LineLogHandler.line(.json, time: "T", level: "info", message: "\"\u{301}", metadata: [])
        #expect(accent.unicodeScalars.contains("\\"))
    }
}
