import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.confluent.kafka.schemaregistry.ParsedSchema;
import io.confluent.kafka.schemaregistry.avro.AvroSchema;
import io.confluent.kafka.schemaregistry.client.rest.entities.SchemaReference;
import io.confluent.kafka.schemaregistry.protobuf.ProtobufSchema;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/** Reads a case from each line, and prints what Confluent's schema providers make of it. A result that fails is left out. */
public class Providers {
    public static void main(String[] arguments) throws Exception {
        ObjectMapper json = new ObjectMapper();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        PrintStream output = new PrintStream(System.out, true, StandardCharsets.UTF_8);
        for (String line; (line = input.readLine()) != null; ) {
            JsonNode test = json.readTree(line);
            ObjectNode result = json.createObjectNode();
            add(result, "canonical", () -> parse(test, "text").canonicalString());
            add(result, "normalized", () -> parse(test, "text").normalize().canonicalString());
            if (test.has("descriptor")) {
                add(result, "fromDescriptor", () -> parse(test, "descriptor").canonicalString());
            }
            if (test.has("old")) {
                add(result, "backward", () -> parse(test, "text").isBackwardCompatible(parse(test, "old")));
                add(result, "forward", () -> parse(test, "old").isBackwardCompatible(parse(test, "text")));
            }
            output.println(json.writeValueAsString(result));
        }
    }

    private static void add(ObjectNode result, String name, Callable<Object> value) {
        try {
            result.putPOJO(name, value.call());
        } catch (Exception | StackOverflowError error) {
            result.put(name + "Error", error.toString());
        }
    }

    private static ParsedSchema parse(JsonNode test, String key) {
        List<SchemaReference> references = new ArrayList<>();
        Map<String, String> texts = new LinkedHashMap<>();
        for (JsonNode file : test.path("imports")) {
            references.add(new SchemaReference(file.get("name").asText(), file.get("name").asText(), 1));
            texts.put(file.get("name").asText(), file.get("text").asText());
        }
        String text = test.get(key).asText();
        boolean isAvro = test.get("type").asText().equals("AVRO");
        return isAvro ? new AvroSchema(text, references, texts, null) : new ProtobufSchema(text, references, texts, null, null);
    }
}
