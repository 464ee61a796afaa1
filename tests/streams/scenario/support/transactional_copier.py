"""Copies a topic to another one in transactions, positions of its group included: SERVERS SOURCE TARGET. Says a line when it has
done something, or had nothing to do. Ends when anything goes wrong: who starts it starts it again."""
import sys

from confluent_kafka import Consumer, KafkaException, Producer


def run(servers, source, target):
    producer = Producer({"bootstrap.servers": servers, "transactional.id": "copier", "linger.ms": 5, "log_level": 0})
    producer.init_transactions(60)
    consumer = Consumer({"bootstrap.servers": servers, "group.id": "copiers", "auto.offset.reset": "earliest",
                         "enable.auto.commit": False, "isolation.level": "read_committed", "session.timeout.ms": 6000,
                         "log_level": 0})
    consumer.subscribe([source])
    while True:
        messages = [one for one in consumer.consume(50, 0.2) if one.error() is None]
        print(len(messages), flush=True)
        if not messages:
            continue
        producer.begin_transaction()
        for message in messages:
            producer.produce(target, message.value(), partition=message.partition())
        positions = consumer.position(consumer.assignment())
        try:
            producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata(), 60)
            producer.commit_transaction(60)
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            producer.abort_transaction(60)
            return  # What was read must be read again.


if __name__ == "__main__":
    run(*sys.argv[1:])
