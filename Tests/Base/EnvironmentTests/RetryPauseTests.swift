import Environment
import Testing

struct RetryPauseTests {
    @Test func thePauseDoublesUpToItsLimitUntilItIsReset() {
        var pause = RetryPause(.seconds(1) ... .seconds(5))
        let seconds = (0..<5).map { _ in pause.failed().components.seconds }
        #expect(seconds == [1, 2, 4, 5, 5] && pause.failures == 5)
        pause.reset()
        let first = pause.failed()
        #expect(first == .seconds(1) && pause.failures == 1)
    }
}
