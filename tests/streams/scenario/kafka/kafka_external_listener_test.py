"""The second Kafka listener: a client receives only the addresses of the listener that it connected to."""
from confluent_kafka import Consumer, KafkaError, Producer
from confluent_kafka.admin import AdminClient, NewTopic

from certificates import make_certificate
from cluster import cluster  # noqa: F401
from conftest import free_port, wait_for


def listeners():
    port = free_port()
    return {"no_kafka": None, "kafka_listen": f"127.0.0.1:{free_port()}", "kafka_external_listen": f"127.0.0.1:{port}",
            "kafka_external_advertise": f"localhost:{port}"}


def address_of(broker):
    return f"{broker.host}:{broker.port}"


def test_each_listener_advertises_its_own_addresses_for_all_nodes(cluster):
    nodes = [cluster.add(id, **listeners()) for id in (1, 2)]
    for flag in ("kafka_listen", "kafka_external_advertise"):
        addresses = {node.flags[flag] for node in nodes}
        config = {"bootstrap.servers": nodes[1].flags[flag]}
        admin = AdminClient(config)
        admin.create_topics([NewTopic(flag, 4)])[flag].result(60)
        assert set(map(address_of, admin.list_topics(timeout=60).brokers.values())) == addresses
        assert set(map(address_of, admin.describe_cluster().result(60).nodes)) == addresses

        producer = Producer(config | {"transactional.id": flag})
        producer.init_transactions(60)
        producer.begin_transaction()
        for partition in range(4):
            producer.produce(flag, b"x", partition=partition)
        producer.commit_transaction(60)
        consumer = Consumer(config | {"group.id": flag, "auto.offset.reset": "earliest"})
        consumer.subscribe([flag])
        assert [message.value() for message in consumer.consume(4, 60)] == [b"x"] * 4
        assert address_of(admin.describe_consumer_groups([flag])[flag].result(60).coordinator) in addresses
        consumer.close()


def test_a_remote_external_listener_requires_tls_and_a_token(new_node, tmp_path):
    certificate, key = make_certificate(tmp_path)
    flags = listeners()
    node = new_node(**flags | {"kafka_external_listen": flags["kafka_external_listen"].replace("127.0.0.1", "0.0.0.0")})
    assert node.start(wait=False).wait_exit() == 2 and "requires --tls-cert" in node.output()
    node.start(tls_cert=certificate, tls_key=key)
    token = node.cli("token", "create", "a", "--grant", "read:", "--admin-endpoint", node.admin_url).decode().strip()
    address = flags["kafka_external_advertise"]
    config = {"bootstrap.servers": address, "security.protocol": "SASL_SSL", "ssl.ca.location": str(certificate),
              "sasl.mechanism": "PLAIN", "sasl.username": "a", "sasl.password": token.partition(".")[2]}
    admin = AdminClient(config)
    assert address_of(admin.list_topics(timeout=60).brokers[1]) == address
    admin.list_consumer_groups().result(60)  # Opens a connection to the advertised address, which stays open.
    assert node.metric("clouduler_kafka_connections") >= 1
    errors = []
    wrong = Producer(config | {"sasl.password": "wrong", "error_cb": lambda error: errors.append(error.code())})
    wait_for("the authentication error", lambda: wrong.poll(0.2) or KafkaError._AUTHENTICATION in errors)
    assert node.terminate() == 0


def test_the_external_listener_needs_format_level_11(new_node):
    node = new_node(newest_format=10, **listeners())
    assert node.start(wait=False).wait_exit() == 2
    assert "--kafka-external-listen needs format level 11" in node.output()
    node.start(kafka_external_listen=None, kafka_external_advertise=None)
