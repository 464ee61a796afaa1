"""The limits on request bodies: docs/reference/input-limits.md."""
import requests

from json_bodies import DEEP, JSON_TYPE, WIDE


def test_admin_routes_refuse_deep_and_wide_json(new_node):
    node = new_node().start()

    def post(path, body=DEEP):
        return requests.post(node.admin_url + path, data=body, headers=JSON_TYPE, timeout=60)

    for route in ("transfer", "nodes/1", "fsck", "finalize-upgrade", "believe-clock", "tokens", "balance", "balance/drain",
                  "compaction/enable", "compaction/run", "backups/begin", "backups/1/end"):
        assert [post(f"/admin/{route}", body).status_code for body in (DEEP, WIDE)] == [400, 400], route
    assert "nested more than 128 levels" in post("/admin/transfer").text
    for route in ("tokens", "balance", "backups/begin", "compaction/run"):
        assert "nested more than 128 levels" in post(f"/admin/{route}", "[" * 200 + "]" * 200).text, route
    assert [post(path).status_code for path in ("/ready", "/admin/nodes/x", "/admin/backups/x")] == [405, 404, 404]
    assert post("/admin/nodes/1", '{"slots":2}').status_code == 200


def test_json_records_have_their_own_depth_limit(new_node):
    url = new_node().start().stream("deep")
    record = '{"a":' * 1024 + "1" + "}" * 1024
    assert requests.put(url, data=record, headers=JSON_TYPE, timeout=60).status_code == 201
    assert requests.post(url, data=DEEP, headers=JSON_TYPE, timeout=60).status_code == 400
    assert requests.get(url + "?offset=-1", timeout=60).text == f"[{record}]"
