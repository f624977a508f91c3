import Environment

/// How much longer than usual a node waits for a silent peer. Pure.
///
/// On a busy machine, silence is weak evidence of a failure, and a needless election makes clients repeat their requests. Closed
/// connections are not affected, so a killed process is still noticed at once.
struct Patience {
    private struct Allowance {
        var time = Duration.zero
        var until = Instant.origin

        func time(at now: Instant) -> Duration { now < until ? time : .zero }
    }

    /// With the usual wait, this outlasts a pause of 4 s.
    private static let extraMax: Duration = .seconds(4)
    /// A longer silence was no false alarm. A node that keeps failing like that must lose its leaderships, or clients would wait each time.
    private static let pauseMax: Duration = .milliseconds(2500)
    /// Timers are this late on a healthy machine too.
    static let stallMin: Duration = .milliseconds(50)
    /// A peer on an equally busy machine may need several threads to run before it is heard.
    private static let stallFactor = 8
    private static let stallMemory: Duration = .seconds(5)
    private static let falseAlarmMemory: Duration = .seconds(60)

    private var afterStall = Allowance()
    private var afterFalseAlarm = Allowance()

    func extra(at now: Instant) -> Duration { min(Self.extraMax, max(afterStall.time(at: now), afterFalseAlarm.time(at: now))) }

    /// A timer of this node has fired late.
    mutating func noteStall(of lateness: Duration, at now: Instant) {
        let time = min(Self.extraMax, lateness * Self.stallFactor)
        let earlier = afterStall.time(at: now)
        // Much shorter stalls must not keep the allowance of a long one alive.
        if time * 4 >= earlier { afterStall = Allowance(time: max(time, earlier), until: now + Self.stallMemory) }
    }

    /// A peer that was declared lost has been heard again, without a restart. The same silence will not cause another election.
    mutating func noteReturn(afterSilenceOf silence: Duration, at now: Instant) {
        guard silence <= Self.pauseMax else { return }
        afterFalseAlarm = Allowance(time: max(silence, afterFalseAlarm.time(at: now)), until: now + Self.falseAlarmMemory)
    }
}
