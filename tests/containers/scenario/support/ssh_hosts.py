"""SSH between test hosts (docker_host.py), and hosts that look like machines with the package.

    allow_ssh(laptop, [a, b, c])   # `ssh root@a` now works on laptop, also after a power cycle

A host with a root of its own needs openssh-server or openssh-client in that root. The others use the sshd that ./dev unpacks."""
import subprocess

from conftest import BINARY, ROOT, wait_for
from docker_host import SCRIPT, run

SSHD = ROOT / "build/tools/sshd/usr"
START_SSHD = f"""
grep -q ^sshd: /etc/passwd || echo 'sshd:*:65534:65534::/run/sshd:/bin/false' >>/etc/passwd
mkdir -p /run/sshd
[ ! -x /usr/sbin/sshd ] || exec /usr/sbin/sshd "$@"
LD_LIBRARY_PATH=$(echo {SSHD}/lib/*-linux-gnu) exec {SSHD}/sbin/sshd "$@"
"""
SSHD_CONFIG = """\
Port 22
Port 2222
HostKey /etc/ssh/test_host_key
AuthorizedKeysFile /etc/ssh/test_authorized_keys
PermitRootLogin yes
StrictModes no
PidFile none
"""


def on_every_boot(host, action):
    """Calls `action(host)` now, and after each later start."""
    earlier = host.on_boot

    def both(host):
        if earlier:
            earlier(host)
        action(host)
    host.on_boot = both
    action(host)


def mount_always(host, *words):
    on_every_boot(host, lambda host: host.run("mount", *words))


def make_private(host, *folders):
    """Keeps the host's changes of these folders away from the machine that runs the tests."""
    for folder in folders:
        changes = host.dir / f"private{folder.replace('/', '-')}"
        if host.env["CLOUDULER_TEST_ROOT"] or changes.exists():
            continue
        for part in "upper", "work":
            (changes / part).mkdir(parents=True)
        mount_always(host, "-t", "overlay", "-o", f"lowerdir={folder},upperdir={changes}/upper,workdir={changes}/work", "private", folder)


def write_file(host, path, text, append=False):
    host.run("sh", "-c", f'mkdir -p "$(dirname "$0")" && cat {">>" if append else ">"}"$0"', path, input=text)


def new_key(host, path):
    """Creates a key pair in the host, and returns the public key."""
    file = host.dir / "new-key"
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", file)
    host.run("install", "-D", "-m", "600", file, path)
    file.unlink()
    return file.with_suffix(".pub").read_text()


def start_sshd(host):
    log = host.dir / "sshd.log"
    with log.open("wb") as output:
        sshd = host.popen("sh", "-c", START_SSHD, "sh", "-D", "-e", "-f", "/etc/ssh/test_sshd_config",
                          stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def listens():
        assert sshd.poll() is None, f"sshd has ended on {host.name}: {log.read_text()}"
        return "listening on 0.0.0.0 port 22." in log.read_text()
    wait_for(f"sshd on {host.name}", listens)


def allow_ssh(client, servers):
    """Starts sshd on the servers. The client gets a key for all their users, their host keys, and their names as aliases.

    Call it once for each host."""
    make_private(client, "/etc")
    key = new_key(client, "/etc/ssh/test_user_key")
    aliases = known_hosts = ""
    for server in servers:
        make_private(server, "/etc")
        known_hosts += f"{server.address},[{server.address}]:2222 {new_key(server, '/etc/ssh/test_host_key')}"
        aliases += f"Host {server.name}\n  HostName {server.address}\n"
        write_file(server, "/etc/ssh/test_authorized_keys", key)
        write_file(server, "/etc/ssh/test_sshd_config", SSHD_CONFIG)
        on_every_boot(server, start_sshd)
    write_file(client, "/etc/ssh/test_known_hosts", known_hosts)
    write_file(client, "/etc/ssh/ssh_config", f"Include /etc/ssh/test_extra_config\n{aliases}Host *\n"
               "  IdentityFile /etc/ssh/test_user_key\n  IdentityAgent none\n  UserKnownHostsFile /etc/ssh/test_known_hosts\n")


def add_user(host, name, uid, shell="/bin/sh", password_hash="*"):
    write_file(host, "/etc/passwd", f"{name}:{password_hash}:{uid}:{uid}::/:{shell}\n", append=True)


def packaged_host(network, name):
    """A host with systemd, on which the program under test and the daemon's unit are installed."""
    host = network.host(name, cgroups="systemd")
    make_private(host, "/etc", "/usr/local", "/var/lib")
    host.run("rm", "-rf", "/etc/clouduler", "/var/lib/clouduler-daemon", "/usr/local/bin/clouduler")
    # Bind mounts let every user run the program, wherever it was built.
    files = {"/usr/local/bin/clouduler": BINARY, "/usr/local/lib/clouduler/libstdc++.so.6": BINARY.parent / "runtime/libstdc++.so.6"}
    for target, source in files.items():
        write_file(host, target, "")
        mount_always(host, "--bind", source, target)
    unit = (ROOT / "packaging/clouduler-daemon.service").read_text()
    (host.dir / "units/clouduler-daemon.service").write_text(
        unit.replace("[Service]", f"[Service]\nStandardError=append:{host.dir}/daemon.log"))
    host.run("systemctl", "daemon-reload")
    return host


class Laptop:
    """Runs the command line in a host, with saved contexts and ssh sockets of its own."""

    def __init__(self, host):
        self.host = host

    def command(self, *words):
        return [SCRIPT, "enter", self.host.id, str(self.host.first_pid), "env", "-i", "PATH=/usr/bin:/bin", f"HOME={self.host.dir}",
                "XDG_RUNTIME_DIR=/run", *map(str, words)]

    def cli(self, *words, status=0, stdin=b""):
        """Runs `clouduler WORDS` without a terminal, checks the exit status, and returns the process."""
        done = subprocess.run(self.command(BINARY, *words), input=stdin, capture_output=True, timeout=180, start_new_session=True)
        done.out, done.err = done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace")
        print(f"$ clouduler {' '.join(map(str, words))}\n{done.out[:2000]}{done.err}")
        assert done.returncode == status
        return done

    def configure_ssh(self, text):
        """Replaces the settings that come before those of allow_ssh()."""
        write_file(self.host, "/etc/ssh/test_extra_config", text)
