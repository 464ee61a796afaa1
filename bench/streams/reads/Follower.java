import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** SERVERS TOPIC PARTITIONS RECORDS: follows the first partitions, and prints an empty line for every RECORDS records. */
class Follower {
  public static void main(String[] words) {
    Map<String, Object> settings = Map.of("bootstrap.servers", words[0]);
    try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(IntStream.range(0, Integer.parseInt(words[2])).mapToObj(index -> new TopicPartition(words[1], index)).toList());
      int perLine = Integer.parseInt(words[3]);
      for (long count = 0; ; count += consumer.poll(Duration.ofSeconds(1)).count()) {
        for (; count >= perLine; count -= perLine) System.out.println();
      }
    }
  }
}
