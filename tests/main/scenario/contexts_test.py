"""Saved contexts, with servers that record what they receive. docs/how-to/remote-access.md"""
import contextlib
import http.server
import json
import os
import ssl
import subprocess
import threading

import pytest

from certificates import make_certificate
from conftest import BINARY, free_port


@pytest.fixture
def cli(tmp_path):
    def run(*words, status=0, **variables):
        env = {"PATH": os.environ["PATH"], "HOME": str(tmp_path)} | {f"CLOUDULER_{name}": value for name, value in variables.items()}
        done = subprocess.run([BINARY, *map(str, words)], input="", capture_output=True, text=True, timeout=60, env=env, cwd=tmp_path)
        assert done.returncode == status, done.stderr
        return done
    (tmp_path / "token").write_text("ops.secret\n")
    return run


class Recorder(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.credentials.append(self.headers["Authorization"])
        self.send_response(307 if self.server.redirect else 200)
        self.send_header("Location", f"{self.server.redirect}{self.path}")
        body = b'{"nodes": [], "warnings": [], "tokens": [], "revoked": "x"}'
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_DELETE = do_GET


@pytest.fixture
def new_server():
    with contextlib.ExitStack() as stack:
        def start(certificate=None):
            server = stack.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Recorder))
            server.credentials, server.redirect = [], ""
            server.url = f"{'https' if certificate else 'http'}://127.0.0.1:{server.server_port}"
            if certificate:
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
                context.load_cert_chain(*certificate)
                server.socket = context.wrap_socket(server.socket, server_side=True)
            threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
            stack.callback(server.shutdown)
            return server
        yield start


def test_contexts_are_created_selected_changed_and_removed(cli, tmp_path):
    cli("context", "create", "prod", "--api", "ssh://root@a,ssh://b:2222/", "--api-token-file", "token")
    assert "already exists" in cli("context", "create", "prod", "--api", "ssh://c", status=1).stderr
    for words in ("none", "--api", "ssh://a"), ("x",), ("x", "--api", "ssh://-oProxyCommand=id"), ("x", "--endpoint", "ssh://a"):
        cli("context", "create", *words, status=2)
    assert "no context named 'x'" in cli("context", "use", "x", status=1).stderr
    (row,) = json.loads(cli("context", "ls", "--json").stdout)["contexts"]
    assert (row["selected"], row["api"], row["api_token_file"]) == (False, "ssh://root@a,ssh://b:2222", str(tmp_path / "token"))
    assert (tmp_path / ".config/clouduler/contexts.json").stat().st_mode & 0o777 == 0o600
    cli("context", "use", "prod")
    cli("context", "update", "prod", "--api-token-file", "", "--kafka-endpoint", "k", "--kafka-tls")
    shown = json.loads(cli("context", "inspect", "--json").stdout)
    assert shown == row | {"selected": True, "api_token_file": None, "kafka_endpoint": "k:9092", "kafka_tls": True}
    assert "none is selected now" in cli("context", "rm", "prod").stdout
    assert "no context named 'prod'" in cli("node", "ls", status=2, CONTEXT="prod").stderr


def test_the_token_and_the_ca_go_only_to_the_contexts_addresses(cli, new_server, tmp_path):
    certificate = make_certificate(tmp_path)
    own, second, other, plain = new_server(certificate), new_server(certificate), new_server(certificate), new_server()
    cli("context", "create", "prod", "--api", f"{own.url},{second.url}", "--api-token-file", "token", "--api-tls-ca", certificate[0])
    cli("node", "ls", "--api", own.url, status=1)
    assert own.credentials == []
    cli("context", "use", "prod")
    cli("node", "ls")
    cli("token", "ls")
    cli("node", "ls", "--api", second.url + "/")
    assert own.credentials + second.credentials == ["Bearer ops.secret"] * 3

    assert "certificate" in cli("node", "ls", "--api", other.url, status=1).stderr
    cli("node", "ls", "--api", f"{plain.url},{own.url}")
    cli("node", "ls", API=plain.url)
    assert plain.credentials == [None, None]
    own.redirect = second.url
    cli("node", "ls")
    assert len(second.credentials) == 2
    for stranger in other, plain:
        own.redirect = stranger.url
        assert "refusing to use the token or CA of context prod" in cli("node", "ls", status=2).stderr
    assert (other.credentials, plain.credentials) == ([], [None, None])


def test_a_change_names_the_context_and_a_local_command_says_that_it_ignores_it(cli, new_server):
    own, other = new_server(), new_server()
    cli("context", "create", "prod", "--api", own.url)
    assert cli("node", "revoke-token", "x", "--context", "prod").stderr == "using context prod\n"
    assert cli("node", "ls", CONTEXT="prod").stderr == ""
    assert cli("node", "revoke-token", "x", "--api", other.url, CONTEXT="prod").stderr == ""
    assert "context prod has no --endpoint" in cli("stream", "delete", "orders", status=2, CONTEXT="prod").stderr
    errors = cli("mark-drive", "x", "--config", "missing.yaml", status=2, CONTEXT="prod").stderr
    assert errors.startswith("note: `mark-drive` runs on this machine, and does not use context prod\n")


def test_stream_commands_use_the_context_and_a_server_does_not(cli, new_node, tmp_path):
    port = free_port()
    node = new_node(env={"CLOUDULER_CONTEXT": "missing"}, no_kafka=None, kafka_listen=f"127.0.0.1:{port}").start()
    cli("context", "create", "s", "--endpoint", node.url, "--admin-endpoint", node.admin_url, "--kafka-endpoint", f"127.0.0.1:{port}")
    cli("context", "use", "s")
    cli("stream", "create", "orders")
    cli("topic", "create", "clicks")
    assert "orders" in cli("stream", "ls").stdout
    assert cli("admin", "nodes").stdout.count("\n") == 2

    (tmp_path / "token").write_text(cli("token", "create", "app", "--grant", "manage:", "--grant", "read:").stdout)
    node.restart(require_token=True)
    cli("context", "update", "s", "--stream-token-file", "token")
    assert "clicks" in cli("topic", "describe", "clicks").stdout
    # The node advertises 127.0.0.1, which is then not one of the context's addresses.
    cli("context", "update", "s", "--kafka-endpoint", f"localhost:{port}")
    assert f"context s for 127.0.0.1:{port}, which is not" in cli("topic", "describe", "clicks", status=1).stderr


def test_a_malformed_file_is_reported_and_can_be_bypassed(cli, new_server, tmp_path):
    server = new_server()
    (tmp_path / ".config/clouduler").mkdir(parents=True)
    (tmp_path / ".config/clouduler/contexts.json").write_text('{"current": 5')
    assert "contexts.json is malformed" in cli("node", "ls", "--api", server.url, status=2).stderr
    cli("node", "ls", "--api", server.url, "--context", "none")
    assert server.credentials == [None]
