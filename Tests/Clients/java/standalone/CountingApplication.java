import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/**
 * Counts a topic's records by key with Kafka Streams: BOOTSTRAP APPLICATION_ID TOPIC STATE_DIRECTORY. It prints each new count as "KEY COUNT",
 * and ends with its standard input. Its store is in memory, so a new instance has only the changelog.
 */
public class CountingApplication {
    public static void main(String[] arguments) throws Exception {
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream(arguments[2], Consumed.with(Serdes.String(), Serdes.ByteArray()))
            .groupByKey()
            .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("totals")).withKeySerde(Serdes.String()).withValueSerde(Serdes.Long()))
            .toStream()
            .foreach((key, count) -> System.out.println(key + " " + count));
        Properties settings = new Properties();
        settings.putAll(Map.of("bootstrap.servers", arguments[0], "application.id", arguments[1], "state.dir", arguments[3]));
        // An instance does not leave its group when it closes, so its successor waits for the session timeout.
        settings.putAll(Map.of("commit.interval.ms", 500, "session.timeout.ms", 10000));
        KafkaStreams streams = new KafkaStreams(builder.build(), settings);
        streams.start();
        System.in.read();
        streams.close();
    }
}
