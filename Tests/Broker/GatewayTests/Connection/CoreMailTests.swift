import Environment
import Replication
import Testing

@testable import Gateway

@Suite struct CoreMailTests {
    private let cores = ScriptedEnvironment.ScriptedCores()
    private let inboxes: [Inbox<GatewayCore>]
    private let mail: CoreMail

    init() {
        inboxes = [Inbox(host: cores, core: 0), Inbox(host: cores, core: 1)]
        mail = CoreMail(of: 0, cores: cores, inboxes: inboxes)
    }

    @Test func jobsPostedBetweenTurnsAskForATurnThatWakesTheirReceiverOnce() {
        for _ in 0..<10 { mail.post(to: 1) { _ in } }
        #expect(cores.wakes(of: 0) == 1 && cores.wakes(of: 1) == 0)
        mail.wakeReceivers(isInTurn: true)
        #expect(cores.wakes(of: 0) == 1 && cores.wakes(of: 1) == 1)
    }

    @Test func jobsThatWaitForTheirWakeUpDoNotDelayThoseOfOtherThreads() {
        mail.wakeReceivers(isInTurn: true)
        mail.post(to: 1) { _ in }
        inboxes[1].post { _ in }
        #expect(cores.wakes(of: 0) == 0 && cores.wakes(of: 1) == 1)
        mail.wakeReceivers(isInTurn: false)
        #expect(cores.wakes(of: 1) == 1)
    }

    private struct OneThread: CoreHost {
        let cores: any CoreHost
        var coreCount: Int { cores.coreCount }
        var sharesOneThread: Bool { true }
        func wake(core: Int) { cores.wake(core: core) }
    }

    @Test func onOneThreadTheSenderNeedsNoTurn() {
        let mail = CoreMail(of: 0, cores: OneThread(cores: cores), inboxes: inboxes)
        for _ in 0..<10 { mail.post(to: 1) { _ in } }
        #expect(cores.wakes(of: 0) == 0 && cores.wakes(of: 1) == 1)
    }
}
