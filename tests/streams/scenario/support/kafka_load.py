"""Load by librdkafka for tests of failover; docs/internals/verify.md says what it prints.

  write SERVERS TOPIC PARTITIONS [TRANSACTIONAL_ID]
  read SERVERS TOPIC GROUP"""
import sys
import threading

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer

# A node that says nothing is given up after that long, not after a minute.
COMMON = {"socket.timeout.ms": 10000, "log_level": 0}
ended = threading.Event()


def say(*words):
    print(*words, flush=True)


class Writer:
    def __init__(self, servers, topic, partitions, name=None):
        self.topic, self.next = topic, [0] * int(partitions)
        self.producer = Producer({"bootstrap.servers": servers, "linger.ms": 5, "enable.idempotence": True} | COMMON
                                 | ({"transactional.id": name, "transaction.timeout.ms": 600000} if name else {}))
        if name:
            self.producer.init_transactions(90)
        number = 0
        while not ended.wait(0.02):
            if name:
                self.transaction(number)
            else:
                self.send("-")
            number += 1
        if self.producer.flush(90) != 0:
            say("error records were not sent in 90 seconds")
        say("done c")

    def send(self, transaction):
        """A record to each partition."""
        def heard(error, message, number):
            if error:
                say(f"error record {number} of partition {message.partition()}: {error}")
            else:
                say("acknowledged", message.partition(), -1 if message.offset() is None else message.offset(), message.value().decode())
        for partition, number in enumerate(self.next):
            self.producer.produce(self.topic, f"c {number} {transaction}", partition=partition,
                                  on_delivery=lambda error, message, number=number: heard(error, message, number))
            self.next[partition] += 1
        self.producer.poll(0)

    def transaction(self, number):
        """Three records to each partition. Every fourth one is aborted."""
        self.producer.begin_transaction()
        for _ in range(3):
            self.send(number)
        self.producer.flush(90)
        if number % 4 == 3:
            self.producer.abort_transaction(90)
            say("aborted c", number)
        else:
            self.producer.commit_transaction(90)
            say("committed c", number)


def look(consumer):
    """At the group's positions. The client does not ask again if the group moves meanwhile."""
    try:
        for part in consumer.committed(consumer.assignment(), 90):
            say("position", part.partition, max(part.offset, -1))
    except KafkaException as error:
        if error.args[0].code() != KafkaError.NOT_COORDINATOR:
            raise


def read(servers, topic, group):
    consumer = Consumer({"bootstrap.servers": servers, "group.id": group, "auto.offset.reset": "earliest",
                         "enable.auto.commit": False, "isolation.level": "read_committed"} | COMMON)
    consumer.subscribe([topic], on_assign=lambda *_: say("assigned"))
    while not ended.is_set():
        messages = consumer.consume(1000, 0.1)
        for message in messages:
            if message.error():
                raise KafkaException(message.error())
            say("seen", message.partition(), message.offset(), message.value().decode())
        if messages:
            consumer.commit(asynchronous=False)
            look(consumer)
    consumer.close()


if __name__ == "__main__":
    threading.Thread(target=lambda: (sys.stdin.read(), ended.set()), daemon=True).start()
    try:
        {"write": Writer, "read": read}[sys.argv[1]](*sys.argv[2:])
    except KafkaException as error:
        say("error", error)
        raise
