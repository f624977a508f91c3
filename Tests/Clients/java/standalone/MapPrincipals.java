import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;

/** Runs Kafka's own principal mapping. Reads lines of "RULES NAME" in hexadecimal UTF-8, and prints "=PRINCIPAL", "none" or "error" for each. */
public class MapPrincipals {
    public static void main(String[] arguments) throws IOException {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] parts = line.split(" ", -1);
            System.out.println(map(text(parts[0]), text(parts[1])));
        }
    }

    private static String map(String rules, String name) {
        try {
            return "=" + HexFormat.of().formatHex(SslPrincipalMapper.fromRules(rules).getName(name).getBytes(StandardCharsets.UTF_8));
        } catch (IOException noMatchingRule) {
            return "none";
        } catch (IllegalArgumentException | IndexOutOfBoundsException invalidRule) {
            return "error";
        }
    }

    private static String text(String hexadecimal) {
        return new String(HexFormat.of().parseHex(hexadecimal), StandardCharsets.UTF_8);
    }
}
