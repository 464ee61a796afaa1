import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

/** `topic` of the cluster `servers`, record by record, as MirrorMaker does, whose jar could not be had. */
public class Mirror extends SourceConnector {
  private Map<String, String> settings;

  @Override public void start(Map<String, String> given) { settings = given; }
  @Override public void stop() {}
  @Override public Class<? extends Task> taskClass() { return Reading.class; }
  @Override public List<Map<String, String>> taskConfigs(int most) { return List.of(settings); }
  @Override public ConfigDef config() { return new ConfigDef(); }
  @Override public String version() { return "1"; }

  public static class Reading extends SourceTask {
    private KafkaConsumer<byte[], byte[]> consumer;

    @Override public String version() { return "1"; }
    @Override public void stop() {}

    private static Map<String, Object> source(TopicPartition partition) {
      return Map.of("topic", partition.topic(), "partition", partition.partition());
    }

    @Override public void start(Map<String, String> settings) {
      consumer = new KafkaConsumer<>(Map.of("bootstrap.servers", settings.get("servers")),
          new ByteArrayDeserializer(), new ByteArrayDeserializer());
      List<TopicPartition> partitions = consumer.partitionsFor(settings.get("topic")).stream()
          .map(info -> new TopicPartition(info.topic(), info.partition())).toList();
      consumer.assign(partitions);
      for (TopicPartition partition : partitions) {
        Map<String, Object> reached = context.offsetStorageReader().offset(source(partition));
        consumer.seek(partition, reached == null ? 0 : (Long) reached.get("next"));
      }
    }

    @Override public List<SourceRecord> poll() {
      List<SourceRecord> found = new ArrayList<>();
      for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(200))) {
        ConnectHeaders headers = new ConnectHeaders();
        for (Header header : record.headers()) {
          headers.addBytes(header.key(), header.value());
        }
        found.add(new SourceRecord(source(new TopicPartition(record.topic(), record.partition())),
            Map.of("next", record.offset() + 1), record.topic(), record.partition(),
            Schema.OPTIONAL_BYTES_SCHEMA, record.key(), Schema.OPTIONAL_BYTES_SCHEMA, record.value(),
            record.timestamp(), headers));
      }
      return found;
    }
  }
}
