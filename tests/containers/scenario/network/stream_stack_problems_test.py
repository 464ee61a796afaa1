"""The stack of `storage deploy-streams` on three machines, with an S3 server in place of Ceph's gateways."""
import os
import subprocess

import pytest
from deploy_streams_test import cluster  # noqa: F401
from network_lab import network_cluster
from program_images import POSTGRES_IMAGE
from s3_server import ENV, S3Server
from self_hosting_test import import_images

from conftest import BINARY, wait_for

pytestmark = [pytest.mark.long, pytest.mark.load, pytest.mark.timeout(900)]


def is_restorable(repository):
    return subprocess.run([BINARY, "admin", "verify-backup", "--from", repository], env=os.environ | ENV, check=False).returncode == 0


def test_the_stack_backs_itself_up_and_its_problems_reach_the_cluster(cluster, tmp_path):
    def problems():
        return {one["id"] for one in witness.get("/v1/status")["problems"] if one["kind"].startswith("report")}

    def deploy(*flags):
        """The mock of the storage API writes the project, and the real cluster runs it."""
        cluster.run("storage", "deploy-streams", "--image=test/clouduler", f"--postgres-image={POSTGRES_IMAGE}", *flags)
        compose = cluster.directory / "compose.yaml"
        compose.write_text(compose.read_text().replace("s3:host-gateway", f"s3:{s3.host}"))
        subprocess.run([BINARY, "stack", "deploy", "streams", "--api", witness.url, "--timeout=240"], cwd=cluster.directory, check=True)
        return {one["id"]: one["container"] for one in machines.instances("streams")}

    with network_cluster() as machines:
        witness = machines.first
        s3 = S3Server(tmp_path / "s3", host=f"{machines.network.prefix}.1")
        s3.bucket("streams")
        import_images(machines.hosts, tmp_path)
        cluster.nodes[:] = witness.get("/v1/nodes")["nodes"]
        cluster.responses["/v1/storage"]["drive"] = "shared"
        cluster.bucket |= {"port": s3.port, "region": "us-east-1", "access_key": ENV["AWS_ACCESS_KEY_ID"],
                           "secret_key": ENV["AWS_SECRET_ACCESS_KEY"]}
        before = deploy()
        wait_for("a report", lambda: problems() == {"reported-no-backup:streams"}, 60)

        keys = tmp_path / "keys"
        keys.write_text("[default]\naws_access_key_id={AWS_ACCESS_KEY_ID}\naws_secret_access_key={AWS_SECRET_ACCESS_KEY}\n".format(**ENV))
        bucket = s3.bucket("backups")
        (s3.dir / "buckets/backups").rmdir()
        after = deploy(f"--backup-to={bucket}", f"--backup-credentials={keys}")
        assert after.items() > before.items()
        wait_for("a failed backup", lambda: "reported-backup-failing:streams" in problems(), 60)
        s3.bucket("backups")
        wait_for("a backup", lambda: problems() == set(), 120)
        assert is_restorable(bucket)
        (tmp_path / "share").mkdir()
        deploy(f"--backup-to={tmp_path / 'share'}")
        wait_for("a backup in the directory", lambda: is_restorable(tmp_path / "share"), 120)
        deploy("--backup-to=none")

        monitor = machines.nodes[machines.wait_running("streams.monitor.1")]
        busy = {monitor.name, machines.wait_running("streams.postgres.1")}
        slot, name = next((slot, name) for slot in (1, 2, 3) if (name := machines.wait_running(f"streams.stream.{slot}")) not in busy)
        witness = monitor
        machines.nodes[name].power_off()
        wait_for("the stream node's problem", lambda: f"reported-node-down:streams.stream.{slot}" in problems(), 90)
        machines.nodes[name].power_on()
        wait_for("the stream node's return", lambda: problems() == set(), 180)
        s3.stop()
