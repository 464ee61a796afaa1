"""A proxy on Docker's socket that loses some requests: they are neither carried out nor answered."""
import contextlib
import re
import socket
import socketserver
import threading

from conftest import readable


class StuckDockerProxy(socketserver.ThreadingUnixStreamServer):
    """Loses all that would end the container whose id begins with `stuck`, and counts it in `lost`.

    The creation of a container waits while `may_create` is cleared."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, path, docker_socket):
        super().__init__(str(path), None)
        self.docker_socket, self.stuck, self.lost = str(docker_socket), None, 0
        self.may_create = threading.Event()
        self.may_create.set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def finish_request(self, client, _address):
        with socket.socket(socket.AF_UNIX) as docker, contextlib.suppress(OSError):
            docker.connect(self.docker_socket)
            while True:
                for side in readable([client, docker]):
                    data = side.recv(1 << 16)
                    if not data:
                        return
                    if re.match(rb"POST \S*/containers/create", data):
                        self.may_create.wait()
                    if self.stuck and re.match(rf"(POST|DELETE) \S*/containers/{self.stuck}".encode(), data):
                        self.lost += 1
                    else:
                        (docker if side is client else client).sendall(data)
