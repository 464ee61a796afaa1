"""Three Kafka brokers on loopback. Clients and replication use TLS, as those of the stream stack do."""
import contextlib
import pathlib
import secrets
import subprocess
import time
from collections.abc import Iterator
from typing import Any

from compacting_servers import free_port, java
from confluent_kafka.admin import AdminClient
from producer_load import TIMEOUT_SEC, client_config

CLUSTER_ID = "A" * 20 + "Bw"
BROKERS = 3


def broker_settings(folder: pathlib.Path, number: int, ports: list[int], controllers: list[int], password: str) -> str:
    login = f'org.apache.kafka.common.security.plain.PlainLoginModule required user_bench="{password}";'
    return f"""process.roles=broker,controller
node.id={number}
log.dirs={folder}/data-{number}
min.insync.replicas=2
listeners=SASL_SSL://127.0.0.1:{ports[number]},SSL://127.0.0.1:{free_port()},CONTROLLER://127.0.0.1:{controllers[number]}
listener.security.protocol.map=SASL_SSL:SASL_SSL,SSL:SSL,CONTROLLER:PLAINTEXT
inter.broker.listener.name=SSL
controller.listener.names=CONTROLLER
controller.quorum.voters={",".join(f"{n}@127.0.0.1:{port}" for n, port in enumerate(controllers))}
sasl.enabled.mechanisms=PLAIN
listener.name.sasl_ssl.plain.sasl.jaas.config={login}
ssl.keystore.type=PEM
ssl.keystore.location={folder}/keystore.pem
ssl.truststore.type=PEM
ssl.truststore.location={folder}/ca.pem
"""


@contextlib.contextmanager
def kafka_brokers(folder: pathlib.Path, certificates: pathlib.Path) -> Iterator[dict[str, Any]]:
    """Yields a client's configuration. `certificates` is the directory of a stream stack."""
    folder.mkdir()
    (folder / "keystore.pem").write_text((certificates / "key.pem").read_text() + (certificates / "cert.pem").read_text())
    (folder / "ca.pem").write_text((certificates / "ca.pem").read_text())
    ports, controllers = ([free_port() for _ in range(BROKERS)] for _ in range(2))
    password = secrets.token_hex()
    with contextlib.ExitStack() as stack:
        for number in range(BROKERS):
            settings = folder / f"{number}.properties"
            settings.write_text(broker_settings(folder, number, ports, controllers, password))
            subprocess.run(java("kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", settings), check=True, capture_output=True)
            broker = stack.enter_context(subprocess.Popen(java("kafka.Kafka", settings, heap="1g"), cwd=folder))
            stack.callback(broker.kill)
        config = client_config(",".join(f"127.0.0.1:{port}" for port in ports), password, folder / "ca.pem")
        admin, deadline = AdminClient(config | {"log_level": 0}), time.monotonic() + TIMEOUT_SEC
        while len(admin.list_topics(timeout=TIMEOUT_SEC).brokers) < BROKERS:
            if time.monotonic() > deadline:
                raise SystemExit("the Kafka brokers did not form a cluster")
            time.sleep(0.5)
        yield config
