import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Kafka's command line tools, one after the other in one JVM, since each start takes seconds. Reads
 * {"tool": CLASS, "args": [...], "input": TEXT} a line, and answers {"code": N, "out": TEXT}.
 */
class Tools {
  private static class Ended extends Error {}

  private final ByteArrayOutputStream said = new ByteArrayOutputStream();
  private final List<Runnable> hooks = new ArrayList<>();
  private Map<String, Object> answer;

  /** The first exit counts: a tool that catches what is thrown here complains, and exits again. */
  private void end(int code) {
    if (answer == null) {
      hooks.forEach(Runnable::run);
      answer = Map.of("code", code, "out", said.toString(StandardCharsets.UTF_8));
    }
  }

  private void exit(int code) {
    end(code);
    throw new Ended();
  }

  private Map<String, Object> run(String tool, String[] args, String input)
      throws ReflectiveOperationException {
    Exit.setExitProcedure((code, message) -> exit(code));
    Exit.setHaltProcedure((code, message) -> exit(code));
    Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
    System.setOut(new PrintStream(said, true));
    System.setErr(System.out);
    System.setIn(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)));
    try {
      Class.forName(tool).getMethod("main", String[].class).invoke(null, (Object) args);
      end(0);
    } catch (InvocationTargetException error) {
      error.getCause().printStackTrace();
      end(1);
    }
    return answer;
  }

  public static void main(String[] unused) throws Exception {
    ObjectMapper json = new ObjectMapper();
    PrintStream answers = System.out;
    PrintStream errors = System.err;
    BufferedReader orders =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = orders.readLine(); line != null; line = orders.readLine()) {
      JsonNode order = json.readTree(line);
      String[] args = json.convertValue(order.get("args"), String[].class);
      try {
        answers.println(json.writeValueAsString(
            new Tools().run(order.get("tool").textValue(), args, order.get("input").textValue())));
      } finally {
        System.setErr(errors);
      }
    }
  }
}
