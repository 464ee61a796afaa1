import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/**
 * Lines of `file` to `topic`, and back to another file: for Connect's FileStream connectors, whose
 * jar could not be had.
 */
class Lines {
  public static class Source extends SourceConnector {
    private Map<String, String> settings;

    @Override public void start(Map<String, String> given) { settings = given; }
    @Override public void stop() {}
    @Override public Class<? extends Task> taskClass() { return SourceOfLines.class; }
    @Override public List<Map<String, String>> taskConfigs(int most) { return List.of(settings); }
    @Override public ConfigDef config() { return new ConfigDef(); }
    @Override public String version() { return "1"; }

    @Override public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> given) {
      return ExactlyOnceSupport.SUPPORTED;
    }
  }

  public static class SourceOfLines extends SourceTask {
    private String file;
    private String topic;
    private long next;

    @Override public String version() { return "1"; }
    @Override public void stop() {}

    @Override public void start(Map<String, String> given) {
      file = given.get("file");
      topic = given.get("topic");
      Map<String, Object> reached = context.offsetStorageReader().offset(Map.of("file", file));
      next = reached == null ? 0 : (Long) reached.get("line");
    }

    @Override public List<SourceRecord> poll() throws InterruptedException {
      List<SourceRecord> found = new ArrayList<>();
      try {
        String text = Files.readString(Path.of(file));
        // Text after the last newline is still being written.
        String complete = text.substring(0, text.lastIndexOf('\n') + 1);
        for (String line : complete.lines().skip(next).toList()) {
          found.add(new SourceRecord(Map.of("file", file), Map.of("line", ++next), topic,
              Schema.STRING_SCHEMA, line));
        }
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
      if (found.isEmpty()) {
        Thread.sleep(50);  // Connect asks again at once.
      }
      return found;
    }
  }

  public static class Sink extends SinkConnector {
    private Map<String, String> settings;

    @Override public void start(Map<String, String> given) { settings = given; }
    @Override public void stop() {}
    @Override public Class<? extends Task> taskClass() { return SinkOfLines.class; }
    @Override public List<Map<String, String>> taskConfigs(int most) { return List.of(settings); }
    @Override public ConfigDef config() { return new ConfigDef(); }
    @Override public String version() { return "1"; }
  }

  public static class SinkOfLines extends SinkTask {
    private Path file;

    @Override public String version() { return "1"; }
    @Override public void stop() {}
    @Override public void start(Map<String, String> given) { file = Path.of(given.get("file")); }

    @Override public void put(Collection<SinkRecord> records) {
      try {
        Files.write(file, records.stream().map(record -> (String) record.value()).toList(),
            StandardOpenOption.CREATE, StandardOpenOption.APPEND);
      } catch (IOException error) {
        throw new UncheckedIOException(error);
      }
    }
  }
}
