"""The shipped Prometheus rules, and the manual's tables of problems."""
import json
import re
import subprocess

import pytest
from conftest import ROOT

RULES = ROOT / "packaging/prometheus-alerts.yaml"


def firing(tmp_path, series, minutes):
    """Lets promtool compare the firing alerts with none, and returns those of its report."""
    test = {"rule_files": [str(RULES)], "tests": [{
        "interval": "1m", "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "promql_expr_test": [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": f"{minutes}m"}]}]}
    (tmp_path / "test.yaml").write_text(json.dumps(test))
    done = subprocess.run(["promtool", "test", "rules", tmp_path / "test.yaml"], capture_output=True, text=True, check=False)
    found = {name: int(count) for name, count in re.findall(r'alertname="(\w+)"\} (\d+)', done.stdout + done.stderr)}
    assert (done.returncode == 0) == (not found), done.stdout + done.stderr
    return found


def problem(metric, instance, severity):
    return f'{metric}{{job="clouduler",instance="{instance}",kind="node-unreachable",subject="c",severity="{severity}"}}'


def test_promtool_accepts_the_rules():
    subprocess.run(["promtool", "check", "rules", RULES], check=True)


@pytest.mark.parametrize("metric", ["clouduler_container_problem", "clouduler_problem"])
def test_a_problem_that_two_nodes_report_fires_one_alert(tmp_path, metric):
    assert f"`{metric}`" in (ROOT / "docs/reference/metrics.md").read_text()
    for severity, alerts in ("critical", {"CloudulerCritical": 1}), ("unknown", {"CloudulerWarning": 1}), ("notice", {}):
        assert firing(tmp_path, {problem(metric, node, severity): "1x10" for node in "ab"}, 6) == alerts


def test_a_dead_cluster_is_critical_and_one_dead_node_is_not(tmp_path):
    up = 'up{{job="clouduler",instance="{}"}}'.format
    assert firing(tmp_path, {up("a"): "0x10", up("b"): "1x10"}, 6) == {"CloudulerNodeNotScraped": 1}
    assert firing(tmp_path, {up("a"): "0x10", up("b"): "0x10"}, 2) == {"CloudulerClusterDown": 1}


@pytest.mark.parametrize(("service", "heading"), [("containers", "Container cluster"), ("streams", "Stream cluster")])
def test_the_reference_lists_every_kind_of_problem(service, heading):
    kinds = re.findall(r'Kind k\w+\{"([a-z-]+)", (\w+),', (ROOT / f"src/{service}/model/health/problem_kinds.h").read_text())
    section = (ROOT / "docs/reference/problems.md").read_text().partition(f"## {heading}\n")[2].partition("\n## ")[0]
    assert len(kinds) > 10
    assert sorted(re.findall(r"^\| `([a-z-]+)` \| (\w+)", section, re.M)) == sorted(kinds)
