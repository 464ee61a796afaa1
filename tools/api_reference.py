"""Updates the routes in the API reference pages from `clouduler openapi`. ./dev docs runs it.

A page has hand-written text and generated blocks. A block starts with `<!-- generated: TITLE -->` and ends with `<!-- end -->`.
TITLE is a section of the service's route table, or `Types` for its named schemas."""
import argparse
import json
import re
import subprocess
import sys
import textwrap
from pathlib import Path
from typing import Any

REFERENCE = Path(__file__).resolve().parents[1] / "docs/reference"
PAGES = {"streams": "admin-api.md", "containers": "container-api.md"}
BLOCK = re.compile(r"^(<!-- generated: (.+?) -->\n).*?^(<!-- end -->)", re.M | re.S)
WIDTH = 120
Json = dict[str, Any]


def type_text(schema: Json) -> str:
    """A JSON Schema in a notation like TypeScript's."""
    if "$ref" in schema:
        return str(schema["$ref"]).rpartition("/")[2]
    if "anyOf" in schema:
        return "|".join(map(type_text, schema["anyOf"]))
    if "enum" in schema:
        return "|".join(map(json.dumps, schema["enum"]))
    if "maximum" in schema:
        return f"{schema['minimum']}..{schema['maximum']}"
    if "items" in schema:
        return f"[{type_text(schema['items'])}]"
    if schema.get("type") == "object":
        fields = [field_text(name, name in schema.get("required", []), one) for name, one in schema.get("properties", {}).items()]
        if "additionalProperties" in schema:
            fields.append(field_text("*", True, schema["additionalProperties"]))
        return "{" + ", ".join(fields) + "}"
    return str(schema.get("type", "any"))


def field_text(name: str, is_required: bool, schema: Json) -> str:
    return f"{name}{'' if is_required else '?'}:\N{NO-BREAK SPACE}{type_text(schema)}"


def content_text(content: Json) -> str:
    return " or ".join(f"`{type_text(media['schema']) if 'schema' in media else name}`" for name, media in content.items())


def size_text(size: int) -> str:
    unit, name = next(pair for pair in ((1 << 20, "MiB"), (1 << 10, "KiB"), (1, "bytes")) if size % pair[0] == 0)
    return f"{size // unit} {name}"


def list_item(text: str, indent: str = "") -> str:
    wrapped = textwrap.fill(text, WIDTH, initial_indent=indent + "- ", subsequent_indent=indent + "  ",
                            break_long_words=False, break_on_hyphens=False)
    return wrapped.replace("\N{NO-BREAK SPACE}", " ") + "\n"


def operation_text(method: str, path: str, operation: Json) -> str:
    grant = "public" if operation["x-grant"] == "none" else f"`{operation['x-grant']}`"
    details = []
    for place, label in ("query", "Query"), ("header", "Headers"):
        fields = [field_text(one["name"], one["required"], one["schema"]) for one in operation.get("parameters", []) if one["in"] == place]
        if fields:
            details.append(f"{label}: `{', '.join(fields)}`")
    if "requestBody" in operation:
        limit = f", at most {size_text(operation['x-max-body-bytes'])}" if "x-max-body-bytes" in operation else ""
        details.append(f"Body: {content_text(operation['requestBody']['content'])}{limit}")
    if content := operation["responses"].get("200", {}).get("content"):
        details.append(f"Response: {content_text(content)}")
    head = f"**`{method.upper()} {path}`** ({grant}). {operation['summary']} {operation.get('description', '')}"
    return list_item(head) + "".join(list_item(detail, "  ") for detail in details)


def blocks_of(document: Json) -> dict[str, str]:
    blocks = {tag["name"]: "" for tag in document["tags"]}
    for path, operations in document["paths"].items():
        for method, operation in operations.items():
            methods = [name for name, other in operations.items() if other == operation]
            if method == methods[0]:
                blocks[operation["tags"][0]] += operation_text("|".join(methods), path, operation)
    blocks["Types"] = "".join(list_item(f"**{name}**: `{type_text(one)}`") for name, one in document["components"]["schemas"].items())
    return blocks


def updated_text(page: Path, blocks: dict[str, str]) -> str:
    text = page.read_text()
    if unmatched := set(blocks) ^ {found[2] for found in BLOCK.finditer(text)}:
        sys.exit(f"{page}: the page and the route table differ in the sections {sorted(unmatched)}; "
                 "add or remove the lines `<!-- generated: TITLE -->` and `<!-- end -->`")
    return BLOCK.sub(lambda found: f"{found[1]}\n{blocks[found[2]]}\n{found[3]}", text)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", help="the clouduler program")
    parser.add_argument("--check", action="store_true", help="change nothing, and fail if a page is outdated")
    arguments = parser.parse_args()
    for service, name in PAGES.items():
        page = REFERENCE / name
        text = updated_text(page, blocks_of(json.loads(subprocess.check_output([arguments.binary, "openapi", service]))))
        if not arguments.check:
            page.write_text(text)
        elif text != page.read_text():
            sys.exit(f"{page} does not match the route table; run ./dev docs")


if __name__ == "__main__":
    main()
