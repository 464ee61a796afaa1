import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * SERVERS COUNT GROUP_PROTOCOL...: a bit of all that clients do, so that an old kafka-clients can
 * show that it works.
 */
class Copier {
  static Properties with(String... pairs) {
    Properties all = new Properties();
    for (int at = 0; at < pairs.length; at += 2) {
      all.put(pairs[at], pairs[at + 1]);
    }
    String text = "org.apache.kafka.common.serialization.String";
    for (String part : List.of("key", "value")) {
      all.put(part + ".serializer", text + "Serializer");
      all.put(part + ".deserializer", text + "Deserializer");
    }
    return all;
  }

  private final KafkaConsumer<String, String> consumer;
  private final KafkaProducer<String, String> producer;
  private final String target;

  /** To the topic `target`, which is the protocol of its group, too. */
  private Copier(String servers, String target) {
    this.target = target;
    producer = new KafkaProducer<>(with("bootstrap.servers", servers, "transactional.id", target));
    consumer = new KafkaConsumer<>(with("bootstrap.servers", servers, "group.id", target,
        "group.protocol", target, "auto.offset.reset", "earliest", "enable.auto.commit", "false",
        "max.poll.records", "100"));
  }

  /**
   * Writes what came, and where the group is then, in one transaction; every third one is aborted
   * and begun anew.
   */
  private int copy(int turn) {
    ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(500));
    if (records.isEmpty()) {
      return 0;
    }
    Map<TopicPartition, OffsetAndMetadata> begins = new HashMap<>();
    Map<TopicPartition, OffsetAndMetadata> ends = new HashMap<>();
    producer.beginTransaction();
    for (ConsumerRecord<String, String> record : records) {
      producer.send(new ProducerRecord<>(target, record.partition(), record.key(), record.value()));
      TopicPartition partition = new TopicPartition(record.topic(), record.partition());
      begins.putIfAbsent(partition, new OffsetAndMetadata(record.offset()));
      ends.put(partition, new OffsetAndMetadata(record.offset() + 1));
    }
    producer.sendOffsetsToTransaction(ends, consumer.groupMetadata());
    if (turn % 3 == 0) {
      producer.abortTransaction();
      begins.forEach(consumer::seek);
      return 0;
    }
    producer.commitTransaction();
    return records.count();
  }

  private void run(int count) {
    producer.initTransactions();
    consumer.subscribe(List.of("in"));
    int turn = 0;
    for (int copied = 0; copied < count; ++turn) {
      copied += copy(turn);
    }
    consumer.close();
    producer.close();
  }

  public static void main(String[] args) throws Exception {
    String servers = args[0];
    int count = Integer.parseInt(args[1]);
    List<String> protocols = List.of(args).subList(2, args.length);
    try (Admin admin = Admin.create(with("bootstrap.servers", servers))) {
      Stream<String> topics = Stream.concat(Stream.of("in"), protocols.stream());
      admin.createTopics(topics.map(name -> new NewTopic(name, 3, (short) 1)).toList()).all().get();
    }
    Properties squeezing = with("bootstrap.servers", servers, "compression.type", "lz4");
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(squeezing)) {
      for (int number = 0; number < count; ++number) {
        producer.send(new ProducerRecord<>("in", "" + number, "" + number));
      }
    }
    protocols.forEach(protocol -> new Copier(servers, protocol).run(count));
    System.out.println(Admin.class.getProtectionDomain().getCodeSource().getLocation());
  }
}
