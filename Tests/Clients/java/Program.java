import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.common.protocol.Errors;

/**
 * Apache Kafka's own client, driven by JSON lines. The library is whichever stands in the class path.
 *
 * <pre>
 * Program serve            many calls, at the same time: {"id": 1, "call": "topics", "bootstrap": ...}; answers {"id": 1, "result": ...}
 *                          or {"id": 1, "error": ..., "code": Kafka's}. And many members: {"member": 2, "options": ...} makes one,
 *                          {"member": 2, "word": "join"} commands it, and each of its events has its number. The call "send" goes to a HostedProducer
 * Program member OPTIONS   a group member, as Tests/Clients/members/base.py describes it
 * Program produce OPTIONS  one producer, of records that come in on standard input
 * Program transform OPTIONS  reads, changes, writes and commits in transactions, as Tests/Clients/transformers/base.py describes it
 * </pre>
 *
 * Options are JSON. `settings` among them are the library's own, and come last.
 */
public final class Program {
    private static final PrintStream OUT = new PrintStream(System.out, false, StandardCharsets.US_ASCII);

    public static void main(String[] arguments) throws Exception {
        // Whoever started it may be killed, and with dead nodes the library goes on trying for hours.
        ProcessHandle.current().parent().ifPresent(parent -> parent.onExit().thenRun(() -> Runtime.getRuntime().halt(1)));
        switch (arguments[0]) {
            case "serve": serve(); break;
            case "member": alone(new Member(Json.object(arguments[1]), null)); break;
            case "transform": Transforming.run(Json.object(arguments[1])); break;
            case "produce": Producing.stream(Json.object(arguments[1])); break;
            default: throw new IllegalArgumentException(arguments[0]);
        }
    }

    static BufferedReader input() {
        return new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    }

    static void tell(Map<String, Object> line) {
        String text = Json.write(line);
        synchronized (OUT) {
            OUT.println(text);
            OUT.flush();
        }
    }

    private static void alone(Member member) throws Exception {
        Thread listener = new Thread(() -> {
            input().lines().forEach(member::obey);
            member.obey("leave");
        });
        listener.setDaemon(true);
        listener.start();
        member.live();
    }

    static Thread daemon(Runnable work) {
        Thread thread = new Thread(work);
        thread.setDaemon(true);
        return thread;
    }

    private static void serve() throws Exception {
        ExecutorService pool = Executors.newCachedThreadPool(Program::daemon);
        Map<Object, Member> members = new ConcurrentHashMap<>();
        Map<Object, HostedProducer> producers = new LinkedHashMap<>();
        BufferedReader in = input();
        for (String line = in.readLine(); line != null; line = in.readLine()) {
            Map<String, Object> asked = Json.object(line);
            Object number = asked.get("member");
            if ("send".equals(asked.get("call"))) {
                producers.computeIfAbsent(asked.get("producer"), name -> new HostedProducer()).send(asked);
            } else if (number == null) {
                pool.execute(() -> tell(answer(asked)));
            } else if (asked.containsKey("options")) {
                Member member = new Member(map(asked.get("options")), number);
                members.put(number, member);
                pool.execute(() -> {
                    live(member, number);
                    members.remove(number);
                });
            } else if (members.containsKey(number)) {
                members.get(number).obey((String) asked.get("word"));
            }
        }
    }

    private static void live(Member member, Object number) {
        try {
            member.live();
        } catch (Exception e) {
            e.printStackTrace(); // the member has told it, too
        } finally {
            tell(Map.of("member", number, "e", "ended", "t", System.currentTimeMillis() / 1000.0));
        }
    }

    private static Map<String, Object> answer(Map<String, Object> asked) {
        Map<String, Object> answer = new LinkedHashMap<>();
        answer.put("id", asked.get("id"));
        try {
            answer.put("result", Calls.call((String) asked.get("call"), asked));
        } catch (Throwable e) {
            answer.putAll(error(e));
        }
        return answer;
    }

    /** What went wrong, with Kafka's code where there is one. */
    static Map<String, Object> error(Throwable thrown) {
        Throwable cause = thrown;
        while ((cause instanceof ExecutionException || cause instanceof CompletionException) && cause.getCause() != null) cause = cause.getCause();
        Map<String, Object> told = new LinkedHashMap<>();
        told.put("error", cause.getClass().getSimpleName() + ": " + cause.getMessage());
        Errors known = Errors.forException(cause);
        if (known != Errors.UNKNOWN_SERVER_ERROR) told.put("code", (long) known.code());
        return told;
    }

    /** The library's settings: where the cluster is, ours, and what the test says. */
    static Properties settings(Map<String, Object> options, Object... ours) {
        Properties made = new Properties();
        made.put("bootstrap.servers", options.get("bootstrap"));
        for (int i = 0; i < ours.length; i += 2) {
            if (ours[i + 1] != null) made.put(ours[i], String.valueOf(ours[i + 1]));
        }
        map(options.get("settings")).forEach((key, value) -> made.put(key, String.valueOf(value)));
        return made;
    }

    @SuppressWarnings("unchecked")
    static <T> Map<String, T> map(Object value) {
        return value == null ? Map.of() : (Map<String, T>) value;
    }

    @SuppressWarnings("unchecked")
    static <T> List<T> list(Object value) {
        return value == null ? List.of() : (List<T>) value;
    }

    static List<Integer> integers(Object value) {
        List<Integer> found = new ArrayList<>();
        for (Long each : Program.<Long>list(value)) found.add(each.intValue());
        return found;
    }

    static int integer(Object value) {
        return ((Number) value).intValue();
    }

    static String encoded(byte[] data) {
        return data == null ? null : Base64.getEncoder().encodeToString(data);
    }

    static byte[] decoded(Object text) {
        return text == null ? null : Base64.getDecoder().decode((String) text);
    }
}
