"""No entry of tests/golden/surface disappears or changes. `./dev surface` runs these tests with SURFACE_ADD=1."""
import os

import pytest

from cluster import cluster  # noqa: F401
from conftest import ROOT
from docker_host import docker_network  # noqa: F401
from surface_containers import container_entries
from surface_list import HEADER, check_surface, documented_metrics
from surface_offline import command_entries, compose_entries, other_variables
from surface_probe import openapi_entries
from surface_storage import storage_entries
from surface_streams import stream_entries


def check(name, entries):
    check_surface(ROOT / f"tests/golden/surface/{name}.txt", set(entries), may_add=os.environ.get("SURFACE_ADD") == "1")


def test_commands_flags_and_variables_stay():
    check("commands", {*command_entries(), *other_variables()})


def test_compose_keys_stay(tmp_path):
    check("compose", compose_entries(tmp_path))


def test_stream_routes_grants_fields_and_metrics_stay(cluster):
    check("streams", stream_entries(cluster))


def test_container_routes_grants_fields_and_metrics_stay(docker_network, tmp_path):
    check("containers", container_entries(docker_network, tmp_path))


def test_metrics_of_storage_quotas_and_instances_stay(docker_network):
    check("storage", storage_entries(docker_network))


def test_the_lists_have_exactly_the_documented_metrics_types_and_labels():
    listed = {line for file in (ROOT / "tests/golden/surface").glob("*.txt") for line in file.read_text().splitlines()
              if line.startswith("metric ")}
    documented = set(documented_metrics((ROOT / "docs/reference/metrics.md").read_text()))
    assert sorted(documented - listed) == [], "make a node in support/surface_*.py report these, and run `./dev surface`"
    assert sorted(listed - documented) == [], "add these to docs/reference/metrics.md"


@pytest.mark.parametrize("may_add", [False, True])
@pytest.mark.parametrize("found, message", [({"command new"}, "missing"), ({"route GET /a = viewer"}, "admin  ->  route GET /a = viewer")])
def test_a_lost_entry_or_a_changed_grant_fails_and_stays_listed(tmp_path, found, message, may_add):
    file = tmp_path / "list.txt"
    file.write_text("route GET /a = admin\n")
    with pytest.raises(AssertionError, match=message):
        check_surface(file, found, may_add)
    assert file.read_text() == "route GET /a = admin\n"


def test_a_new_entry_fails_until_it_is_added(tmp_path):
    file = tmp_path / "list.txt"
    file.write_text("command b\n")
    with pytest.raises(AssertionError, match="dev surface"):
        check_surface(file, {"command a", "command b"})
    check_surface(file, {"command a", "command b"}, may_add=True)
    assert file.read_text() == HEADER + "command a\ncommand b\n"


def test_an_openapi_document_contributes_its_grants_and_nested_fields():
    node = {"$ref": "#/components/schemas/Node"}
    body = {"content": {"application/json": {"schema": {"properties": {"nodes": {"items": node}}}}}}
    document = {"paths": {"/a/{name}": {"get": {"x-grant": "viewer", "responses": {"200": body}}}},
                "components": {"schemas": {"Node": {"properties": {"parent": {"anyOf": [node, {"type": "null"}]}}}}}}
    assert list(openapi_entries(document)) == [f"openapi GET /a/* {rest}" for rest in
                                               ("= viewer", "response .nodes", "response .nodes[].parent")]
