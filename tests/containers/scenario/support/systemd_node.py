"""Runs a container node as a systemd service, on a host with `cgroups="systemd"`."""
from conftest import BINARY, ROOT, wait_for
from container_cluster import PATIENCE_SEC
from docker_host import SCRIPT


def hand_over_to_systemd(node):
    """Runs dockerd as docker.service, and the daemon with the unit that ships."""
    host = node.host
    node.terminate()
    host.terminate_docker()
    unit = (ROOT / "packaging/clouduler-daemon.service").read_text()
    shipped = "/usr/local/bin/clouduler daemon --config /etc/clouduler/clouduler.yaml"
    assert shipped in unit
    unit = unit.replace(shipped, f"{BINARY} daemon --config {node.config} --insecure-allow-remote\nStandardError=append:{node.log}")
    (host.dir / "units/clouduler-daemon.service").write_text(unit.replace("EnvironmentFile=", "#"))
    (host.dir / "units/docker.service").write_text(
        "[Service]\nType=notify\nDelegate=yes\nKillMode=process\nEnvironment=CLOUDULER_TEST_CGROUPS=systemd\n"
        f"StandardOutput=append:{host.dir}/dockerd.log\nExecStart={SCRIPT} dockerd {host.id} {host.dir}\n")
    host.run("systemctl", "daemon-reload")
    host.run("systemctl", "start", "clouduler-daemon")
    wait_for("the daemon to be ready", lambda: node.ready().get("ready"), PATIENCE_SEC)
