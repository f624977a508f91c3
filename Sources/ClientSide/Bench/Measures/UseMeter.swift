import NIOCore

/// Measures the resource use of this process, and optionally of a local server, since the meter was created.
struct UseMeter {
    private let server: ProcessMeter?
    private let serverBefore: ProcessMeter.Sample?
    private let ownBefore: ProcessMeter.Sample
    private let start: NIODeadline

    /// - Parameter server: the server's process id; nil to measure only this process.
    init(server pid: Int32?) throws(ProcessMeter.Unreadable) {
        server = pid.map { ProcessMeter(pid: $0) }
        serverBefore = try server?.sample()
        ownBefore = try ProcessMeter.own.sample()
        start = .now()
    }

    /// The time since the meter was created.
    var seconds: Double { start.elapsedSeconds }

    /// The CPU time of this process since the meter was created.
    func ownCPUSeconds() throws(ProcessMeter.Unreadable) -> Double { try ProcessMeter.own.sample().cpuSeconds - ownBefore.cpuSeconds }

    /// - Parameter operations: the number of operations since the meter was created.
    func serverCost(operations: Int) throws(ProcessMeter.Unreadable) -> ServerCost? {
        guard let server, let serverBefore else { return nil }
        return ServerCost(pid: server.pid, before: serverBefore, after: try server.sample(), operations: operations)
    }

    /// - Parameter records: the number of records that the server has handled since the meter was created.
    func serverUse(records: Int) throws(ProcessMeter.Unreadable) -> ServerUse? {
        guard let server, let serverBefore else { return nil }
        return ServerUse(pid: server.pid, before: serverBefore, after: try server.sample(), records: records)
    }
}

extension NIODeadline {
    var elapsedSeconds: Double { Double((NIODeadline.now() - self).nanoseconds) / 1e9 }
}
