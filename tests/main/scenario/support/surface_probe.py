"""Collects routes, grants, JSON fields and metrics from a running node."""
import json
import re

import requests

# Each role with the grant of its token, weakest first.
ROLES = {"public": None, "any-token": "read:unrelated", "viewer": "viewer", "operator": "operator",
         "read": "read:", "append": "append:", "manage": "manage:", "admin": "admin"}
# The keys of these objects are the user's names, not fields.
NAME_MAPS = {"labels", "addresses", "images", "graces"}
# With --json, these print one value per line.
NDJSON_COMMANDS = {"stack logs", "stream ls"}


def field_paths(value, path=""):
    if isinstance(value, list):
        for item in value:
            yield from field_paths(item, path + "[]")
    elif isinstance(value, dict) and path.rpartition(".")[2] not in NAME_MAPS:
        for name, item in value.items():
            yield f"{path}.{name}"
            yield from field_paths(item, f"{path}.{name}")


def schema_paths(document, schema, path="", parents=()):
    """The fields that an OpenAPI response, request body or schema declares, in the notation of field_paths()."""
    if not isinstance(schema, dict) or schema in parents:
        return
    children = [("", one) for kind in ("allOf", "anyOf", "oneOf") for one in schema.get(kind, [])]
    children += [("", media.get("schema")) for media in schema.get("content", {}).values()]
    children += [("[]", schema.get("items")), (".*", schema.get("additionalProperties"))]
    if "$ref" in schema:
        _, _, kind, name = schema["$ref"].split("/")
        children.append(("", document["components"][kind][name]))
    for name, child in schema.get("properties", {}).items():
        yield f"{path}.{name}"
        children.append((f".{name}", child))
    for step, child in children:
        yield from schema_paths(document, child, path + step, (*parents, schema))


def route_of(method, target):
    return f"{method} " + re.sub(r"\{.*?\}", "*", target)


def openapi_entries(document):
    for path, operations in document["paths"].items():
        for method in operations.keys() & {"get", "head", "put", "post", "delete", "patch", "options"}:
            route, operation = route_of(method.upper(), path), operations[method]
            yield f"openapi {route} = {operation['x-grant']}"
            yield from (f"openapi {route} query {one['name']}" for one in operation.get("parameters", []) if one.get("in") == "query")
            bodies = [("response", body) for status, body in operation["responses"].items() if status.startswith("2")]
            for kind, body in [("request", operation.get("requestBody")), *bodies]:
                yield from (f"openapi {route} {kind} {field}" for field in schema_paths(document, body))


def metric_entries(text):
    yield from (f"metric {name} = {kind}" for name, kind in re.findall(r"^# TYPE (\w+) (\w+)", text, re.M))
    for name, labels in re.findall(r"^(\w+)\{(.*)\}", text, re.M):
        yield from (f"metric {name} label {label}" for label in re.findall(r'(\w+)="[^"]*"', labels))


class Probe:
    """Uses a node's API and command line, and records in `entries` the surface that they show."""

    def __init__(self, url, run, ca=True, roles=tuple(ROLES)):
        """`run(*words)` runs the command line as an administrator of the node, and returns its output."""
        self.url, self.run, self.ca, self.roles = url, run, ca, roles
        self.entries, self.session = set(), requests.Session()
        self.tokens = {role: run("token", "create", role, "--grant", ROLES[role]).strip() for role in roles if ROLES[role]}

    def send(self, role, method, path, body=None, headers=None):
        headers = {"Content-Type": "application/json"} | (headers or {})
        if role != "public":
            headers["Authorization"] = f"Bearer {self.tokens[role]}"
        return self.session.request(method, self.url + path, json=body, headers=headers, verify=self.ca, timeout=90)

    def peek(self, path):
        """Reads without recording."""
        return self.send("admin", "GET", path).json()

    def call(self, method, target, body=None, status=200, headers=None, note=""):
        """Braces mark the parameters in `target`. A read records all roles that may send it, and a change the first one."""
        route, allowed = route_of(method, target) + note, []
        for role in self.roles:
            response = self.send(role, method, re.sub("[{}]", "", target), body, headers)
            if response.status_code not in (401, 403):
                allowed.append(role)
                if method not in ("GET", "HEAD") or role == "public":
                    break
        assert response.status_code == status, f"{route}: {response.status_code} {response.text}"
        self.entries.add(f"route {route} = {' '.join(allowed)}")
        kind = response.headers.get("Content-Type", "")
        return self.record(route, response.text, "ndjson" in kind) if "json" in kind and response.text else response

    def read(self, targets):
        for target in targets.split():
            self.call("GET", target)

    def record(self, source, text, is_ndjson=False):
        """Records the fields of a JSON value, or of one value per line. Returns the value."""
        value = [json.loads(line) for line in text.splitlines() if line] if is_ndjson else json.loads(text)
        self.entries |= {f"field {source} {path}" for path in field_paths(value)}
        return value

    def command(self, name, *arguments):
        return self.record(f"clouduler {name} --json", self.run(*name.split(), "--json", *arguments), name in NDJSON_COMMANDS)

    def metrics(self):
        self.entries.update(metric_entries(self.call("GET", "/metrics").text))

    def openapi(self, path):
        """Releases before 0.4 serve no document."""
        response = self.send("admin", "GET", path)
        if response.ok:
            self.entries.update(openapi_entries(response.json()))
