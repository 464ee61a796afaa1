import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * Load for tests of failover; docs/internals/verify.md says what it prints. It goes on until its input ends.
 *
 * <p>write SERVERS TOPIC PARTITIONS [TRANSACTIONAL_ID], or read SERVERS TOPIC GROUP
 */
class Load {
  private static volatile boolean ended;
  private static int records;

  private static void say(String format, Object... values) {
    System.out.println(String.format(format, values));
  }

  /** A node that says nothing is given up after ten seconds, not after thirty. */
  private static Properties settings(String servers, String... pairs) {
    Properties all = Copier.with(pairs);
    all.put("bootstrap.servers", servers);
    all.put("request.timeout.ms", "10000");
    return all;
  }

  /** A record to each partition. */
  private static void send(KafkaProducer<String, String> producer, String topic, int partitions, String transaction) {
    for (int partition = 0; partition < partitions; ++partition) {
      String value = "java " + records++ + " " + transaction;
      producer.send(new ProducerRecord<>(topic, partition, null, value), (place, error) -> {
        if (error == null) {
          say("acknowledged %d %d %s", place.partition(), place.offset(), value);
        } else {
          say("error record %s: %s", value, error);
        }
      });
    }
  }

  /** Three records to each partition. Every fourth one is aborted. */
  private static void transact(KafkaProducer<String, String> producer, String topic, int partitions, int number) {
    producer.beginTransaction();
    for (int i = 0; i < 3; ++i) {
      send(producer, topic, partitions, "" + number);
    }
    producer.flush();
    if (number % 4 == 3) {
      producer.abortTransaction();
      say("aborted java %d", number);
    } else {
      producer.commitTransaction();
      say("committed java %d", number);
    }
  }

  private static void write(String servers, String topic, int partitions, String name) throws InterruptedException {
    Properties how = name == null ? settings(servers)
        : settings(servers, "transactional.id", name, "transaction.timeout.ms", "600000");
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(how)) {
      if (name != null) {
        producer.initTransactions();
      }
      for (int round = 0; !ended; ++round) {
        Thread.sleep(20);
        if (name == null) {
          send(producer, topic, partitions, "-");
        } else {
          transact(producer, topic, partitions, round);
        }
      }
    }
    say("done java");
  }

  private static void read(String servers, String topic, String group) {
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings(servers, "group.id", group,
        "auto.offset.reset", "earliest", "enable.auto.commit", "false", "isolation.level", "read_committed"))) {
      consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
        public void onPartitionsRevoked(Collection<TopicPartition> parts) {}

        public void onPartitionsAssigned(Collection<TopicPartition> parts) {
          say("assigned");
        }
      });
      while (!ended) {
        var read = consumer.poll(Duration.ofMillis(100));
        if (read.isEmpty()) {
          continue;
        }
        read.forEach(record -> say("seen %d %d %s", record.partition(), record.offset(), record.value()));
        consumer.commitSync();
        consumer.committed(consumer.assignment())
            .forEach((part, at) -> say("position %d %d", part.partition(), at == null ? -1 : at.offset()));
      }
    }
  }

  private static void awaitEnd() {
    try {
      System.in.readAllBytes();
    } catch (IOException error) {
      say("error %s", error);
    }
    ended = true;
  }

  public static void main(String[] args) throws InterruptedException {
    Thread waiting = new Thread(Load::awaitEnd);
    waiting.setDaemon(true);
    waiting.start();
    try {
      if (args[0].equals("read")) {
        read(args[1], args[2], args[3]);
      } else {
        write(args[1], args[2], Integer.parseInt(args[3]), args.length > 4 ? args[4] : null);
      }
    } catch (RuntimeException error) {
      say("error %s", error);
      throw error;
    }
  }
}
