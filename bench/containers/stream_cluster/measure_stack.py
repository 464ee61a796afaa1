"""The stack of `storage deploy-streams` beside three Kafka brokers, `rados bench` and release 0.4.0, and its failovers.

    ./dev bench stream-cluster [ROUNDS [PART...]]      # the parts are `appends` and `failover`; 25 minutes; needs root

Figures are medians of three rounds by default. A failed append outside a failover ends the run.
"""
import collections
import json
import os
import pathlib
import re
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path[:0] = [str(ROOT / folder) for folder in ("tests", "bench/streams/compaction")]

import conftest  # type: ignore[import-not-found]  # noqa: E402, F401 (adds the fixtures to the path)
from host_loss import POSTGRES, lose_host  # noqa: E402
from kafka_brokers import kafka_brokers  # noqa: E402
from mds_loss import active_mds, deploy_writers  # type: ignore[import-not-found]  # noqa: E402
from producer_load import SECONDS, client_config, create_topic, measure_producer  # noqa: E402
from storage_lab import INIT_STORAGE, storage_lab  # type: ignore[import-not-found]  # noqa: E402
from streams_on_storage import StreamStack  # type: ignore[import-not-found]  # noqa: E402

Figures = dict[str, float]
OURS, EARLIER, SYNCED, RADOS = "--wal rados", "release 0.4.0", "Kafka, synced", "rados bench"
RATE, LATENCY = "librdkafka, records/s", "librdkafka at 100/s, p50 ms"
ONE, MANY = "HTTP, 1 connection, p50 ms", "HTTP, 64 connections, appends/s"
# The figure, its peer, the required ratio and the target.
RATIOS = ((RATE, SYNCED, 1.0, 2.0), (LATENCY, SYNCED, 1.5, 1.0), (ONE, RADOS, 1.6, 1.2), (MANY, EARLIER, 10, 30))


def medians(name: str, rounds: int, measure: Callable[[], Figures]) -> Figures:
    samples = collections.defaultdict(list)
    for _ in range(rounds):
        for figure, value in measure().items():
            samples[figure].append(value)
    print(f"\n{name}", *(f"{figure}: {', '.join(f'{value:,.1f}' for value in values)}" for figure, values in samples.items()),
          sep="\n  ", flush=True)
    return {figure: statistics.median(values) for figure, values in samples.items()}


def measure_http(stack: Any) -> Figures:
    def run(flags: str) -> Any:
        result = json.loads(stack.client(f"bench append {flags} --duration {SECONDS} --json"))
        if result["errors"]:
            raise SystemExit(f"an append failed: {result['first_error']}")
        return result
    one, many, large = run("--connections 1"), run("--connections 64"), run("--connections 16 --size 65536")
    return {ONE: one["latency_us"]["p50"] / 1000, MANY: many["records_per_second"],
            "HTTP, 64 connections, p99 ms": many["latency_us"]["p99"] / 1000, "HTTP, 64 KiB, appends/s": large["records_per_second"]}


def measure_rados(host: Any) -> Figures:
    def run(size: int, depth: int, figure: str) -> float:
        text = host.sh(f"rados -p cephfs_data bench {SECONDS // 2} write -b {size} -O {4 << 20} -t {depth}")
        return float(re.findall(rf"^{figure}.*: +(\S+)", text, re.M)[0])
    return {ONE: 1000 * run(4096, 1, "Average Latency"), "writes of 1 MiB, MB/s": run(1 << 20, 8, "Bandwidth")}


def measure_stream_stack(stack: Any, config: dict[str, Any]) -> Figures:
    """Each round has a new topic, because the disks are small."""
    topic = f"load-{time.monotonic_ns()}"
    create_topic(config, topic)
    figures = measure_http(stack) | measure_producer(config, topic)
    stack.client(f"topic rm {topic}")
    time.sleep(SECONDS)  # For uploads and deletions.
    stack.shell("radosgw-admin gc process --include-all")  # Otherwise a later round would pay for it.
    return figures


def measure_appends(stack: Any, rounds: int) -> dict[str, Figures]:
    """Begins with the earlier release, and upgrades that stack."""
    stack.deploy_with_release("0.4.0")
    password = stack.client("token create bench --grant manage: --grant read:").strip().removeprefix("bench.")
    config = client_config(stack.addresses()["CLOUDULER_KAFKA_ENDPOINT"], password, stack.directory / "ca.pem")
    results = {EARLIER: medians(EARLIER, rounds, lambda: measure_stream_stack(stack, config))}
    stack.upgrade()
    for wal in ("--wal s3", "--wal postgres", OURS):
        stack.deploy(wal).client("admin rebalance")
        results[wal] = medians(wal, rounds, lambda: measure_stream_stack(stack, config))
    return results | {RADOS: medians(RADOS, rounds, lambda: measure_rados(stack.lab.first))}


def measure_kafka(folder: pathlib.Path, certificates: pathlib.Path, rounds: int) -> dict[str, Figures]:
    with kafka_brokers(folder, certificates) as config:
        create_topic(config, "plain", 3)
        create_topic(config, "synced", 3, {"flush.messages": "1"})
        medians("Kafka, while its JVMs warm up", 3, lambda: measure_producer(config, "plain"))
        plain = medians("Kafka, not synced", rounds, lambda: measure_producer(config, "plain"))
        os.sync()
        return {"Kafka, not synced": plain, SYNCED: medians(SYNCED, rounds, lambda: measure_producer(config, "synced"))}


def print_appends(results: dict[str, Figures]) -> None:
    print(f"\n| Figure | {' | '.join(results)} |\n|---|{'--:|' * len(results)}")
    for figure in dict.fromkeys(name for figures in results.values() for name in figures):
        print(f"| {figure} | {' | '.join(f'{one[figure]:,.1f}' if figure in one else '' for one in results.values())} |")
    for figure, peer, required, target in RATIOS:
        print(f"{figure}: {results[OURS][figure] / results[peer][figure]:.2f} times {peer}; required {required}, target {target}")


def measure_failovers(stack: Any) -> None:
    lab = stack.lab
    deploy_writers(lab, lab.hosts.values())
    print("\n| Had PostgreSQL | Had the MDS | Ceph's stall | PostgreSQL is ready | Pause of other streams | Its streams | Other restarts |")
    print(f"|---|---|{'--:|' * 5}", flush=True)
    for has_postgres, has_mds in ((False, False), (False, True), (True, False), (True, True)):
        victim = active_mds(lab) if has_mds else lab.others(active_mds(lab))[0]
        if (lab.node_of(POSTGRES) is victim) != has_postgres:
            lab.first.sh(f"clouduler instance move {POSTGRES} --to {(victim if has_postgres else lab.others(victim)[0]).name} --wait")
            lab.wait_settled()
        loss = lose_host(stack, victim)
        print(f"| {'no' if loss.postgres is None else 'yes'} | {'yes' if loss.had_mds else 'no'} | {loss.ceph_stall:.1f} s "
              f"| {'' if loss.postgres is None else f'{loss.postgres:.1f} s'} | {loss.other_streams:.1f} s | {loss.moved_streams:.1f} s "
              f"| {loss.restarts} |", flush=True)


def main() -> None:
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 3
    parts = sys.argv[2:] or ["appends", "failover"]
    print(f"load {os.getloadavg()[0]:.1f}")
    with tempfile.TemporaryDirectory(prefix="clouduler-bench-") as name:
        with storage_lab("debian-12", pathlib.Path(name)) as lab:
            lab.follow(INIT_STORAGE)
            stack = StreamStack(lab)
            results = measure_appends(stack, rounds) if "appends" in parts else {}
            if "failover" in parts:
                measure_failovers(stack.deploy())
        if results:
            print_appends(results | measure_kafka(pathlib.Path(name, "kafka"), stack.directory, rounds))


if __name__ == "__main__":
    main()
