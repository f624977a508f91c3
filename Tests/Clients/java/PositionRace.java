/**
 * A race in Kafka's consumer with `group.protocol=consumer`. `poll` checks that a partition is fetchable, parses its records, and then moves its
 * position. If the background thread learns of a new leader in between, the position awaits validation and `poll` throws. The records that the
 * same call had taken from other partitions are lost, so the application must go back to what it has processed.
 */
final class PositionRace {
    private PositionRace() {}

    static boolean caused(IllegalStateException error) {
        return "Cannot set a new position without a valid current position".equals(error.getMessage());
    }
}
