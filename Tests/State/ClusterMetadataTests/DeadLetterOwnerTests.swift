import Environment
import Testing

@testable import ClusterMetadata

@Suite struct DeadLetterOwnerTests {
    private let topic = ShareDeliveryConfigs.deadLetterTopic.name
    private let copy = ShareDeliveryConfigs.deadLetterCopyEnable.name
    private let owner = ShareDeliveryConfigs.deadLetterOwner.name
    private let admin = "User:admin at 10.0.0.1"
    private let alice = "User:alice at 10.0.0.2"

    /// The owner after alice has changed one of the settings that the administrator made.
    private func ownerAfter(
        setting name: String, to value: String?, copies: Bool = false, replacesAll: Bool = false
    ) -> String? {
        let old = [topic: "dlq.jobs", copy: "\(copies)", owner: admin]
        let operation = ConfigOperation(name: name, verb: value == nil ? .delete : .set, value: value)
        var alteration = ConfigAlteration(resource: .group("workers"), operations: [operation], replacesAll: replacesAll)
        alteration.client = ConfigOwner(alice)
        var new = replacesAll ? [:] : old
        new[name] = value
        ConfigOwner.assign(in: &new, after: alteration, from: old)
        return new[owner]
    }

    @Test func aClientThatExposesMoreOrDeletesTheOwnerBecomesTheOwner() {
        #expect(ownerAfter(setting: topic, to: "dlq.own") == alice)
        #expect(ownerAfter(setting: copy, to: "true") == alice)
        #expect(ownerAfter(setting: owner, to: nil) == alice)
    }

    @Test func otherChangesKeepTheOwner() {
        #expect(ownerAfter(setting: "share.ordering", to: "key", copies: true) == admin)
        #expect(ownerAfter(setting: copy, to: nil, copies: true) == admin)
        #expect(ownerAfter(setting: topic, to: "dlq.jobs", replacesAll: true) == admin)
    }

    @Test func aRestoreCanNameTheOwner() { #expect(ownerAfter(setting: owner, to: "User:bob") == "User:bob") }

    @Test func noOwnerIsStoredWithoutDeadLetters() {
        #expect(ownerAfter(setting: topic, to: nil) == nil)
    }

    @Test(arguments: ["User:alice", "User:CN=Alice at Home, O=Example"]) func aPrincipalSurvivesItsText(principal: String) {
        let client = ConfigOwner(principal: principal, address: "::1")
        #expect(ConfigOwner(client.description) == client)
    }
}
