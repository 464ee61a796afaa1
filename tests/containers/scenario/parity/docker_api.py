"""Reads containers through Docker's API. Polling with the docker command would take much of the machine's CPU time."""
import dataclasses
import http.client
import json
import socket
import urllib.parse


def call_docker(host, method, path, body=None):
    """The body of the response, or None if Docker reports an error."""
    connection = http.client.HTTPConnection("docker")
    try:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(120)
        connection.sock.connect(str(host.socket))
        connection.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
        response = connection.getresponse()
        content = response.read()
        return content if response.status < 400 else None
    finally:
        connection.close()


def text_of_frames(stream):
    """Joins the frames in which Docker sends standard output and standard error."""
    text = b""
    while stream:
        end = 8 + int.from_bytes(stream[4:8], "big")
        text, stream = text + stream[8:end], stream[end:]
    return text.decode(errors="replace").strip()


@dataclasses.dataclass
class Inspected:
    host: object
    info: dict  # As from `docker inspect`.

    @property
    def addresses(self):
        return sorted(network["IPAddress"] for network in self.info["NetworkSettings"]["Networks"].values())

    def exec(self, script):
        request = {"Cmd": ["sh", "-c", f"exec 2>&1\n{script}"], "AttachStdout": True, "AttachStderr": True}
        created = call_docker(self.host, "POST", f"/containers/{self.info['Id']}/exec", request)
        if created is None:
            return "the container does not run"
        return text_of_frames(call_docker(self.host, "POST", f"/exec/{json.loads(created)['Id']}/start", {}))

    def log(self):
        return text_of_frames(call_docker(self.host, "GET", f"/containers/{self.info['Id']}/logs?stdout=1&stderr=1"))


def count_containers(host, project):
    filters = urllib.parse.quote(json.dumps({"label": [f"com.docker.compose.project={project}"]}))
    return len(json.loads(call_docker(host, "GET", f"/containers/json?all=1&filters={filters}")))


def find_container(hosts, name):
    for host in hosts:
        if info := call_docker(host, "GET", f"/containers/{name}/json"):
            return Inspected(host, json.loads(info))
    return None
