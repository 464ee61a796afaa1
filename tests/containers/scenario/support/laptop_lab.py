"""The tutorial for three machines as a reader follows it: from a fourth host, through sshd, and with Pebble as the CA."""
from https_lab import Pebble, import_traefik
from network_lab import image_from_programs
from postgres_server import PROGRAMS
from program_images import POSTGRES_IMAGE
from ssh_hosts import allow_ssh, write_file
from storage_lab import CREATE, StorageHost, StorageLab, in_parallel

DOMAINS = "shop.example.com streams.example.com"
# No registry has the real image. This script reads a table with the same variables.
POSTGREST = r"""
read -r method path rest
while read -r line && [ ${#line} -gt 1 ]; do :; done
status='200 OK'
rows=$(PGCONNECT_TIMEOUT=2 psql "$PGRST_DB_URI" -Atqc "SET ROLE $PGRST_DB_ANON_ROLE; SELECT json_agg(t) FROM ${path#/} t") ||
  status='503 Failed'
printf 'HTTP/1.1 %s\r\nConnection: close\r\n\r\n%s' "$status" "$rows"
"""


class LaptopLab(StorageLab):
    def create_cluster(self):
        servers = [one.host for one in self.hosts.values()]
        self.laptop = StorageHost(self, "laptop")
        in_parallel(self.prepare, [self.laptop, *self.hosts.values()])
        allow_ssh(self.laptop.host, servers)
        import_traefik(servers)
        image_from_programs(servers, "postgrest/postgrest:v12.2.3", {"psql": PROGRAMS / "psql"},
                            ["nc", "-ll", "-p", "3000", "-e", "sh", "/start"], POSTGREST)
        self.pebble = Pebble(self.laptop.host, self.folder)
        self.follow(CREATE)

    def prepare(self, machine):
        """The domains are only in /etc/hosts, and a test host has no route to the real ones."""
        write_file(machine.host, "/etc/hosts", "".join(f"{one.address} {DOMAINS}\n" for one in self.hosts.values()), append=True)
        write_file(machine.host, "/etc/host.conf", "multi on\n")
        if machine is self.laptop:
            self.install(machine)
            machine.apt_install("openssh-client pebble")
        else:
            machine.apt_install("openssh-server")
            machine.sh("systemctl disable --now ssh.service")  # allow_ssh() starts it with the test's keys.

    def run_commands(self, commands):
        return self.laptop.sh(commands, timeout=900, CLOUDULER_POSTGRES_IMAGE=POSTGRES_IMAGE, CURL_CA_BUNDLE=str(self.pebble.root),
                              CLOUDULER_ACME_DIRECTORY=self.pebble.directory, CLOUDULER_ACME_CA=str(self.pebble.ca))
