"""A Docker volume plugin that keeps each volume in a directory, and serves the Docker of one test host."""
import contextlib
import http.server
import json
import socketserver
import threading

PLUGIN = "testplugin"


@contextlib.contextmanager
def volume_plugin(host):
    """Yields the options of the plugin's volumes by name. The option `refuse` makes a creation fail with all options in its error."""
    volumes = {}
    root = host.dir / "plugin"

    def describe(name):
        return {"Name": name, "Mountpoint": str(root / name)}

    def respond(action, request):
        name = request.get("Name")
        match action:
            case "Activate":
                return {"Implements": ["VolumeDriver"]}
            case "Capabilities":
                return {"Capabilities": {"Scope": "local"}}
            case "List":
                return {"Volumes": [describe(one) for one in volumes]}
            case "Create" if "refuse" in (request.get("Opts") or {}):
                return {"Err": f"bad options {request['Opts']}"}
            case "Create":
                (root / name).mkdir(parents=True, exist_ok=True)
                volumes.setdefault(name, request.get("Opts"))
            case _ if name not in volumes:
                return {"Err": "no such volume"}
            case "Remove":
                del volumes[name]
        return {"Volume": describe(name), "Mountpoint": str(root / name)}

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            request = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}") or {}
            body = json.dumps(respond(self.path.rpartition(".")[2], request)).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    with socketserver.ThreadingUnixStreamServer(str(host.dir / "plugin.sock"), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        host.run("mkdir", "-p", "/run/docker/plugins")
        host.run("ln", "-s", host.dir / "plugin.sock", f"/run/docker/plugins/{PLUGIN}.sock")
        try:
            yield volumes
        finally:
            server.shutdown()
