import java.util.Arrays;
import java.util.List;

/**
 * Avoids a race in Kafka's producer. Its sender thread checks for unsent batches, and then takes the next transactional request. If the application
 * sends and ends its transaction between the two steps, EndTxn overtakes the batch, and the record goes out with the next transaction.
 */
final class SenderRace {
    private SenderRace() {}

    /** Call between `send` and the commit or abort. Returns once no sender thread is between the two steps, so that each sees the batch. */
    static void avoid() {
        Thread[] threads = new Thread[Thread.activeCount() * 2];
        for (Thread thread : Arrays.copyOf(threads, Thread.enumerate(threads))) {
            if (!thread.getName().startsWith("kafka-producer-network-thread")) continue;
            while (isChoosingRequest(thread)) Thread.yield();
        }
    }

    private static boolean isChoosingRequest(Thread thread) {
        List<String> calls = Arrays.stream(thread.getStackTrace()).map(StackTraceElement::getMethodName).toList();
        return calls.contains("maybeSendAndPollTransactionalRequest") && calls.stream().noneMatch(List.of("poll", "sleep", "awaitNodeReady")::contains);
    }
}
