import io.confluent.kafka.schemaregistry.avro.AvroSchema;
import io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import io.confluent.kafka.serializers.KafkaAvroDeserializer;
import io.confluent.kafka.serializers.KafkaAvroSerializer;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Uses Confluent's client and Avro serializer: RegistryUser URLS BOOTSTRAP. It registers schemas until its input has a line. */
public class RegistryUser {
    public static void main(String[] arguments) throws Exception {
        Map<String, String> settings = Map.of("schema.registry.url", arguments[0]);
        KafkaAvroSerializer serializer = new KafkaAvroSerializer();
        KafkaAvroDeserializer deserializer = new KafkaAvroDeserializer();
        serializer.configure(settings, false);
        deserializer.configure(settings, false);
        byte[] bytes = null;
        for (int number = 0; System.in.available() == 0; number++) {
            Schema schema = SchemaBuilder.record("Order").fields().name("f" + number).type().intType().intDefault(0).endRecord();
            GenericRecord record = new GenericRecordBuilder(schema).set("f" + number, number).build();
            bytes = serializer.serialize("orders", record);
            require(deserializer.deserialize("orders", bytes).equals(record));
            System.out.println(ByteBuffer.wrap(bytes).getInt(1) + " " + schema);
            Thread.sleep(20);
        }
        administer(new CachedSchemaRegistryClient(List.of(arguments[0].split(",")), 10));

        Map<String, Object> connection = Map.of("bootstrap.servers", arguments[1]);
        try (var producer = new KafkaProducer<>(connection, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>("orders", bytes)).get();
            producer.send(new ProducerRecord<>("orders", Arrays.copyOf(bytes, 5))).get();
        } catch (ExecutionException error) {
            System.out.println(error.getCause());
        }
    }

    private static void administer(CachedSchemaRegistryClient client) throws Exception {
        AvroSchema schema = new AvroSchema("\"int\"");
        int id = client.register("a/b c", schema);
        require(client.getLatestSchemaMetadata("a/b c").getId() == id && client.getVersion("a/b c", schema) == 1);
        require(client.getAllSubjectsById(id).equals(List.of("a/b c")) && client.getAllVersionsById(id).size() == 1);
        require(client.testCompatibility("a/b c", new AvroSchema("\"long\"")));
        require(client.updateCompatibility("a/b c", "FULL").equals(client.getCompatibility("a/b c")));
        require(!client.testCompatibilityVerbose("a/b c", new AvroSchema("\"long\"")).isEmpty());
        require(client.getMode().equals("READWRITE") && client.deleteSubject("a/b c").equals(List.of(1)));
    }

    private static void require(boolean condition) {
        if (!condition) throw new AssertionError();
    }
}
