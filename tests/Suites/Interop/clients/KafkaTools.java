import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.stream.StreamSupport;
// Exit is in the first package up to Kafka 4.3, and in the second from 4.4.
import org.apache.kafka.common.utils.*;
import org.apache.kafka.common.utils.internals.*;

/** Runs Kafka's command-line tools one after the other in one process, since most of a tool's time is the start of its JVM. Reads {"class": …, "args": […], "input": …} from each line, answers {"code": …, "output": …}. */
public final class KafkaTools {
    private static final long HOOK_MS = 20_000;
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final List<Runnable> HOOKS = new ArrayList<>();
    private static ByteArrayOutputStream output = new ByteArrayOutputStream();
    private static Integer code;

    /** Ends a tool where its process would end. */
    private static final class Ended extends Error {
        Ended() { super(null, null, false, false); }
    }

    public static void main(String[] arguments) throws Exception {
        var answers = System.out;
        Exit.setShutdownHookAdder((name, hook) -> HOOKS.add(hook));
        Exit.setExitProcedure(KafkaTools::end);
        Exit.setHaltProcedure(KafkaTools::end);
        var lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = lines.readLine()) != null;) {
            var text = run(JSON.readTree(line));
            answers.println(JSON.writeValueAsString(Map.of("code", code, "output", text)));
        }
    }

    private static String run(JsonNode command) throws Exception {
        code = null;
        output = new ByteArrayOutputStream();
        var captured = new PrintStream(output, true, StandardCharsets.UTF_8);
        System.setOut(captured);
        System.setErr(captured);
        System.setIn(new ByteArrayInputStream(command.path("input").asText("").getBytes(StandardCharsets.UTF_8)));
        var arguments = StreamSupport.stream(command.get("args").spliterator(), false).map(JsonNode::asText).toArray(String[]::new);
        try {
            Class.forName(command.get("class").asText()).getMethod("main", String[].class).invoke(null, (Object) arguments);
            end(0, null);
        } catch (Ended ended) {
            // The usual way.
        } catch (InvocationTargetException problem) {
            if (!(problem.getCause() instanceof Ended)) {
                problem.getCause().printStackTrace();
                if (code == null) code = 1;
            }
        }
        return output.toString(StandardCharsets.UTF_8);
    }

    /** The first end counts. What is printed afterwards a process would not have lived to print. */
    private static synchronized void end(int status, String message) {
        if (code == null) {
            if (message != null) System.err.println(message);
            var hooks = HOOKS.stream().map(Thread::new).toList();
            HOOKS.clear();
            hooks.forEach(Thread::start);
            for (var hook : hooks) {
                try {
                    hook.join(HOOK_MS);
                } catch (InterruptedException ignored) {
                    Thread.currentThread().interrupt();
                }
            }
            code = status;
            System.setOut(new PrintStream(OutputStream.nullOutputStream()));
            System.setErr(System.out);
        }
        throw new Ended();
    }
}
