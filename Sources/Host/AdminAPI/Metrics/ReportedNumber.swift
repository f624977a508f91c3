import CoreMetrics
import Environment
import Synchronization

/// A counter or a gauge of ``MetricRegistry``.
final class ReportedNumber: CounterHandler, MeterHandler, RecorderHandler {
    private let state = Mutex(0.0)

    var value: Double { state.withLock { $0 } }

    func increment(by amount: Int64) { increment(by: Double(amount)) }
    func increment(by amount: Double) { state.withLock { $0 += amount } }
    func decrement(by amount: Double) { increment(by: -amount) }
    func set(_ value: Int64) { set(Double(value)) }
    func set(_ value: Double) { state.withLock { $0 = value } }
    func record(_ value: Int64) { set(Double(value)) }
    func record(_ value: Double) { set(value) }
    func reset() { set(0.0) }
}

/// A timer of ``MetricRegistry``.
final class ReportedDurations: TimerHandler {
    private let state = Mutex(DurationHistogram())

    var value: DurationHistogram { state.withLock { $0 } }

    func recordNanoseconds(_ duration: Int64) { state.withLock { $0.note(nanoseconds: duration) } }
}
