"""Installs Clouduler on fresh systems, which cannot see the checkout, and follows the tutorials there."""
import json
import os
import shutil
import subprocess

import pytest
from fresh_system import ROOTS, fresh_system

from conftest import ROOT, wait_for

pytestmark = pytest.mark.long
SYSTEMS = ["debian-12", "debian-13", "debian-unstable"]
DIST = ROOT / "build/dist"
DAEMON_IS_READY = "until curl -fs http://127.0.0.1:8420/ready; do sleep 0.2; done"
PORT_RESPONDS = "until curl -fs -m 2 http://127.0.0.1:8080/hostname; do sleep 0.2; done"
HELLO = "curl -fsS 'http://127.0.0.1:4437/v1/stream/hello?offset=-1'"


@pytest.fixture
def system(request):
    with fresh_system(request.param) as made:
        yield made


def architecture():
    return subprocess.run(["dpkg", "--print-architecture"], check=True, capture_output=True, text=True).stdout.strip()


def download(system):
    shutil.copytree(DIST / architecture(), system.host.dir / "download")
    system.sh(f"cp {system.host.dir}/download/* . && sha256sum --check SHA256SUMS")


def follow_both_tutorials(system):
    system.sh("systemctl enable --now clouduler")
    system.follow_stream_tutorial()
    system.follow_container_tutorial()


def network_parts(system):
    """The parts of the cluster network that exist on the host. wireguard-go runs only on a kernel without WireGuard."""
    commands = {"router": "stat -c %i /run/netns/clouduler", "agent": "pgrep -x clouduler-net", "wireguard-go": "pgrep -x wireguard-go",
                "rules": "nft list tables | grep clouduler"}
    return {part: found for part, command in commands.items() if (found := system.sh(f"{command} || true"))}


def move_the_stack_to_the_cluster_network(system, packages):
    assert network_parts(system) == {}
    system.apt_install(f"{packages} wireguard-go")
    wait_for("the daemon to find the programs", lambda: json.loads(system.sh("clouduler network status --json"))["nodes"][0]["public_key"])
    system.sh(f"cd demo; clouduler stack deploy hello; {PORT_RESPONDS}")
    assert network_parts(system).keys() >= {"router", "agent", "rules"}


def check_upgrade_restarts_only_the_daemon(system):
    def state():
        return (system.sh("systemctl show --value -p MainPID clouduler-daemon"),
                system.sh("docker inspect --format '{{.Id}} {{.State.StartedAt}}' $(docker ps -q)"), network_parts(system))
    daemon, containers, network = state()
    system.apt_install("--reinstall ./clouduler_*.deb")
    system.sh(f"{DAEMON_IS_READY}; {PORT_RESPONDS}", timeout=90)
    assert "running" in system.sh("clouduler stack ps hello")
    new_daemon, new_containers, new_network = state()
    assert new_daemon != daemon
    assert new_containers == containers
    assert new_network | {"agent": ""} == network | {"agent": ""}
    if "agent" in network:  # The agent is a process of the upgraded program, so a new one takes over.
        wait_for("one new agent", lambda: len(ids := network_parts(system)["agent"].split()) == 1 and ids != network["agent"].split())
        system.sh(PORT_RESPONDS)


@pytest.mark.parametrize("system", SYSTEMS, indirect=True)
def test_the_deb_gives_both_services_without_editing_a_file(system):
    download(system)
    system.apt_install("./clouduler_*.deb")
    assert system.sh("systemctl is-enabled clouduler clouduler-daemon || true").split() == ["disabled"] * 2
    assert system.sh("pgrep clouduler || true") == ""
    assert "not found" not in system.sh("ldd /usr/bin/clouduler")
    system.sh("test -s /usr/share/doc/clouduler/examples/streams-stack.yaml")
    system.sh("test -s /usr/share/doc/clouduler/examples/streams-on-storage.yaml")
    assert "--meta-url" in system.sh("zcat /usr/share/man/man1/clouduler.1.gz").replace("\\-", "-")
    assert system.sh("source /usr/share/bash-completion/completions/clouduler; COMP_WORDS=(clouduler doc) COMP_CWORD=1; "
                     "_clouduler; echo $COMPREPLY") == "doctor\n"

    system.apt_install("curl")
    system.sh("systemctl enable --now clouduler")
    system.follow_stream_tutorial()
    assert system.sh("ps -o user:20= -C clouduler").split() == ["clouduler"]
    assert "systemctl enable --now clouduler-daemon" in system.sh("clouduler init")
    system.sh(f"systemctl enable --now clouduler-daemon; {DAEMON_IS_READY}", timeout=90)
    system.follow_container_tutorial(slice(1, 2))
    checks = {row["check"]: row for row in json.loads(system.sh("clouduler doctor --json"))["checks"]}
    assert checks["cgroups"]["finding"] == "cgroup v2, Docker's driver is systemd"
    assert checks["peer port"]["finding"].startswith(f"{system.host.address}:8421 is in use by clouduler")
    assert checks["write-ahead log"]["finding"].startswith("/var/lib/clouduler/data/wal is writable")

    move_the_stack_to_the_cluster_network(system, system.sh("dpkg-query -W -f '${Recommends}' clouduler").replace(",", ""))
    check_upgrade_restarts_only_the_daemon(system)

    system.sh("apt-get purge -y -qq clouduler")
    assert system.sh("systemctl is-active clouduler clouduler-daemon || true").split() == ["inactive"] * 2
    wait_for("the purge to remove the cluster network", lambda: network_parts(system) == {})
    system.apt_install("./clouduler_*.deb")
    system.sh(f"systemctl start clouduler clouduler-daemon; {DAEMON_IS_READY}", timeout=90)
    assert system.sh(f"until {HELLO}; do sleep 0.2; done", timeout=90) == "good morning, world"
    assert "hello" in system.sh("clouduler stack ls")
    system.sh(PORT_RESPONDS, timeout=90)

    # The unit lets the node write outside its state directory.
    system.sh("install -d -o clouduler /srv/streams; echo CLOUDULER_DATA_DIR=/srv/streams >>/etc/clouduler/clouduler.env; "
              "systemctl restart clouduler; until curl -fs http://127.0.0.1:9090/ready; do sleep 0.2; done; ls /srv/streams/meta.db",
              timeout=90)


@pytest.mark.parametrize("system", SYSTEMS, indirect=True)
def test_the_tarball_names_what_it_needs_and_installs(system):
    download(system)
    system.sh("tar -xf clouduler-*.tar.gz")
    refusal = system.sh("! clouduler-*/install.sh 2>&1")
    system.apt_install("curl " + refusal.partition("install these packages: ")[2])
    hint = "needs these Debian packages for the cluster network: "
    system.apt_install("wireguard-go " + system.sh("clouduler-*/install.sh").partition(hint)[2].splitlines()[0])
    assert hint not in system.sh("clouduler-*/install.sh --prefix 'my programs'; rm -r clouduler-*/")
    assert system.sh("'my programs'/bin/clouduler --version") == system.sh("clouduler --version")
    follow_both_tutorials(system)
    assert "router" in network_parts(system)


@pytest.mark.parametrize("system", SYSTEMS[:2], indirect=True)
def test_dev_neither_starts_nor_enables_the_services_that_it_installs(system):
    def states():
        return system.sh("systemctl is-active nginx iperf3 || true; systemctl is-enabled nginx iperf3 || true").split()
    shutil.copy(ROOT / "tools/dev/packages.sh", system.host.dir)
    system.sh(f"say() {{ :; }}; source {system.host.dir}/packages.sh; need nginx-light iperf3")
    assert states() == ["inactive"] * 2 + ["disabled"] * 2
    # Without ./dev, the same package does start its service on this system.
    system.sh("apt-get purge -y -qq nginx-common")
    system.apt_install("nginx-light")
    assert states() == ["active", "inactive", "enabled", "disabled"]


@pytest.mark.timeout(2400)
@pytest.mark.parametrize("system", SYSTEMS[:2], indirect=True)
def test_a_clone_builds_and_installs(system):
    """Takes the last commit. A CCACHE_DIR in the temporary directory makes a repeat fast."""
    clone = system.host.dir / "clouduler"
    subprocess.run(["git", "clone", "--quiet", "--depth=1", f"file://{ROOT}", clone], check=True)
    # The host reaches only Debian's mirror, so conda-forge's programs are installed from here. Only Debian's are on this PATH.
    download = "set -e; say() { :; }; source tools/dev/packages.sh; source tools/dev/toolchain.sh; need_gcc; need_cmake; need_python"
    subprocess.run(["bash", "-c", download], cwd=clone, env=os.environ | {"PATH": "/usr/sbin:/usr/bin"}, check=True)
    system.apt_install("git curl")
    sources = system.sh("cat /etc/apt/sources.list; ls /etc/apt/sources.list.d")
    variables = {name: os.environ[name] for name in ("CCACHE_DIR", "CLOUDULER_WERROR") if name in os.environ}
    system.sh(f"{clone}/dev install", timeout=2100, **variables)
    assert system.sh(f"git -C {clone} rev-parse --short=12 HEAD").strip() + "," in system.sh("clouduler --version")
    assert system.sh("cat /etc/apt/sources.list; ls /etc/apt/sources.list.d") == sources
    shutil.rmtree(clone)
    follow_both_tutorials(system)


@pytest.mark.timeout(1200)
@pytest.mark.parametrize("system", ["debian-unstable"], indirect=True)
def test_the_compose_file_builds_a_cluster_from_the_tarball(system):
    context = system.host.dir / "context"
    for folder in "packaging", f"build/dist/{architecture()}":
        shutil.copytree(ROOT / folder, context / folder)
    shutil.copy(ROOT / ".dockerignore", context)
    (context / "build/tools").mkdir()
    shutil.copy(next(ROOT.glob("build/tools/versitygw-*")), context / "build/tools")
    system.host.docker("import", ROOTS / "debian-12-image.tar", "debian:12")
    assert "io.containerd.snapshotter" in system.host.docker("info")
    system.apt_install("curl")

    compose = f"docker compose -f {context}/packaging/compose.yaml"
    system.sh(f"{compose} build --build-arg http_proxy={system.proxy}; {compose} up --detach", timeout=900)
    system.sh("for port in 9090 9091 9092; do until curl -fs http://127.0.0.1:$port/ready; do sleep 0.2; done; done")
    url = "http://127.0.0.1:4437/v1/stream/hello"
    system.sh(f"curl -fsS -X PUT -H 'Content-Type: text/plain' -d kept {url}; {compose} kill node1")
    wait_for("another node to serve the stream", lambda: system.sh(HELLO.replace("4437", "4438") + " || true") == "kept")
