import ClusterMetadata
import Environment
import Foundation
import Testing

@testable import NodeConfig

/// What is made from the tables of settings. `MARTLET_RECORD=1` writes it anew.
struct SettingsDocumentTests {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent()
    private static let isRecording = ProcessInfo.processInfo.environment["MARTLET_RECORD"] == "1"

    @Test func everySettingIsExplained() {
        let settings = SettingTable.sections().flatMap(\.settings)
        #expect(Set(settings.map(\.name)).count == settings.count)
        for setting in settings {
            #expect(setting.meaning.hasSuffix(".") && !setting.meaning.contains("\n"), "\(setting.name)")
        }
    }

    @Test func theDocumentHasEverySetting() throws {
        let tables = SettingTable.sections().map { section in
            "\n## \(section.title)\n\n\(Self.table(section.settings.filter { !$0.isTuning }))\n"
        }
        try Self.hold("docs/reference/configuration.md", after: "SettingsDocumentTests", tables.joined())
        let tuning = SettingTable.sections().flatMap(\.settings).filter(\.isTuning)
        try Self.hold("docs/reference/tuning.md", after: "SettingsDocumentTests", "\n\(Self.table(tuning))\n")
    }

    /// A later release may change these settings, so no page for users may depend on one.
    @Test func onlyTheAppendixNamesInternalTuning() throws {
        let tuning = SettingTable.sections().flatMap(\.settings).filter(\.isTuning).map(\.name)
        let docs = Self.root.appendingPathComponent("docs")
        let pages = try FileManager.default.subpathsOfDirectory(atPath: docs.path).filter { $0.hasSuffix(".md") }
        for page in pages where !page.hasPrefix("internals/") && page != "reference/tuning.md" {
            let words = Set(
                try String(contentsOf: docs.appendingPathComponent(page), encoding: .utf8).split(separator: "`").map(String.init))
            #expect(tuning.filter(words.contains) == [], "\(page)")
        }
    }

    @Test func theDocumentHasEveryTopicAndGroupSetting() throws {
        let groups = GroupConfigs.all(in: MetadataImage(), node: NodeID(1), staticConfigs: [:]).map { config in
            var entry = SettingEntry(config)
            if config.effect == .stored { entry.meaning += " Accepted, but has no effect." }
            return entry
        }
        let tables = [SettingTable.topics, SettingTable.Section(title: "Group settings", settings: groups)].map { section in
            let rows = section.settings.map { setting -> [String] in
                ["`\(setting.name)`", setting.standard.map { "`\($0)`" } ?? "", setting.allowed ?? "", setting.meaning]
            }
            return "\n## \(section.title)\n\n\(Self.markdown(["Setting", "Default", "Allowed", "Meaning"], rows))\n"
        }
        try Self.hold("docs/reference/topic-settings.md", after: "SettingsDocumentTests", tables.joined())
    }

    private static func table(_ settings: [SettingEntry]) -> String {
        let ownNames = settings.contains { !$0.environment.hasPrefix("MARTLET_SET_") }
        let rows = settings.map { setting in
            let kafka = setting.alsoCalled.map { "`\($0)`" }.joined(separator: ", ")
            let standard = setting.standard.map { $0.contains(" ") ? $0 : "`\($0)`" } ?? ""
            let fixed = [
                kafka.isEmpty ? "`\(setting.name)`" : "`\(setting.name)` (Kafka: \(kafka))", setting.type, standard, setting.allowed ?? "",
            ]
            let last = ownNames ? "`\(setting.environment)` `\(setting.flag)`" : live(setting.changes)
            return fixed + [last, setting.meaning]
        }
        let heads = ["setting", "type", "default", "allowed", ownNames ? "environment, flag" : "live", ""]
        return markdown(heads, rows)
    }

    private static func markdown(_ heads: [String], _ rows: [[String]]) -> String {
        let escaped = rows.map { row in row.map { $0.replacing("|", with: "\\|") } }
        return ([heads, heads.map { _ in "---" }] + escaped).map { "| \($0.joined(separator: " | ")) |" }.joined(separator: "\n")
    }

    private static func live(_ changes: SettingEntry.Change) -> String {
        switch changes {
        case .atStart, .ofTopic: ""
        case .live: "yes"
        case .ofNode: "dynamic only, per node"
        case .ofCluster: "dynamic only, for the whole cluster"
        }
    }

    /// The part of a document behind its mark must be `text`.
    private static func hold(_ path: String, after test: String, _ text: String) throws {
        let file = root.appendingPathComponent(path)
        let document = try String(contentsOf: file, encoding: .utf8)
        let mark = "<!-- Generated from the code: MARTLET_RECORD=1 swift test --filter \(test) -->\n"
        let written = try #require(document.range(of: mark))
        let whole = document[..<written.upperBound] + text
        if isRecording {
            try whole.write(to: file, atomically: true, encoding: .utf8)
        } else {
            #expect(document == whole, "\(path) is out of date: regenerate it with MARTLET_RECORD=1")
        }
    }
}
