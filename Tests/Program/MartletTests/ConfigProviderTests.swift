import Foundation
import Testing

@testable import NodeConfig

final class ConfigProviderTests {
    private static let classes = "org.apache.kafka.common.config.provider"
    private let root = FileManager.default.temporaryDirectory.appendingPathComponent("martlet-providers-\(UUID().uuidString)").path

    init() throws {
        try FileManager.default.createDirectory(atPath: root + "/secrets", withIntermediateDirectories: true)
        try "rack=from-file\nwith\\:colon=both\n".write(toFile: root + "/secrets/values", atomically: true, encoding: .utf8)
        try "from-directory\n".write(toFile: root + "/secrets/rack", atomically: true, encoding: .utf8)
        try "rack=outside".write(toFile: root + "/outside", atomically: true, encoding: .utf8)
        try FileManager.default.createSymbolicLink(atPath: root + "/secrets/link", withDestinationPath: root + "/outside")
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: root) } catch { print("left behind: \(root): \(error)") }
    }

    private func options(_ lines: String, flags: [Setting] = []) throws -> ServeOptions {
        let declarations = """
            config.providers=env,file,dir,vault,classless
            config.providers.env.class=\(Self.classes).EnvVarConfigProvider
            config.providers.env.param.allowlist.pattern=RA.*|NESTED|UNSET
            config.providers.file.class=\(Self.classes).FileConfigProvider
            config.providers.file.param.allowed.paths=\(root)/secrets
            config.providers.dir.class=\(Self.classes).DirectoryConfigProvider
            config.providers.vault.class=com.example.Vault

            """
        let path = root + "/server.properties"
        try (declarations + lines.replacing("ROOT", with: root)).write(toFile: path, atomically: true, encoding: .utf8)
        return try ServeOptions.gather(config: path, flags: flags, environment: ["RACK": "hush", "NESTED": "${env:RACK}", "OTHER": "x"])
    }

    @Test(arguments: [
        ("${env:RACK}", "hush"), ("a-${env:RACK}-${env::RACK}-z", "a-hush-hush-z"), ("${env:NESTED}", "${env:RACK}"),
        ("${file:ROOT/secrets/values:rack}", "from-file"), ("${file:ROOT/secrets/values:with:colon}", "both"),
        ("${dir:ROOT/secrets:rack}", "from-directory"), ("${other:RACK}${RACK}${env:RACK", "${other:RACK}${RACK}${env:RACK"),
    ])
    func referencesAreReplacedAsInKafka(written: String, expected: String) throws {
        #expect(try options("broker.rack=\(written)").node.rack == expected)
    }

    @Test(arguments: [
        ("${env:UNSET}", "is not set"), ("${env:OTHER}", "does not allow the variable"), ("${env:/a:RACK}", "has no path"),
        ("${file:ROOT/secrets/values:none}", "no such key"), ("${file:ROOT/secrets/link:rack}", "does not allow the path"),
        ("${file:rack}", "needs a path"), ("${dir:ROOT/secrets:../outside}", "name of a file"),
        ("${dir:ROOT/secrets:none}", "no such file"),
        ("${vault:a:b}", "is Java code"), ("${classless:a}", "class is not set"),
    ])
    func aReferenceWithoutAValueStopsTheNode(written: String, reason: String) throws {
        let error = try #require(throws: ConfigurationError.self) { try options("broker.rack=\(written)") }
        #expect(error.description.contains(reason), "\(error)")
    }

    @Test func aSettingWithoutEffectNeedsNoValue() throws {
        let flag = Setting(key: "broker.rack", value: "own", source: .flag("--set"))
        #expect(try options("broker.rack=${env:UNSET}\nrsm.config.secret=${vault:a:b}", flags: [flag]).node.rack == "own")
    }

    @Test func resultsAreNotShown() throws {
        let read = try options("broker.rack=${env:RACK}")
        #expect(read.given.first { $0.key == "broker.rack" }?.shownValue == "${env:RACK}")
        #expect(read.warnings == [])
        for key in ["num.partitions", "cores"] {
            let error = try #require(throws: ConfigurationError.self) { try options("\(key)=${env:RACK}") }
            #expect(!error.description.contains("hush") && error.description.contains("${env:RACK}"), "\(error)")
        }
    }
}
