"""Projects behave on one node and on three as under docker compose, except as docs/reference/compose.md lists.

CLOUDULER_PARITY is a regular expression that selects projects by name for the long test."""
import concurrent.futures
import os
import re
import time

import lifecycle_projects  # noqa: F401
import name_projects  # noqa: F401
import port_projects  # noqa: F401
import pytest
import server_projects  # noqa: F401
import setting_projects  # noqa: F401
import storage_projects  # noqa: F401
from deployment import PROJECTS
from platforms import cluster_platform, compose_platform
from verdict import Differs, Observation, Record, check_judge, compare, read_exceptions

CONCURRENT_PROJECTS = 8  # They mostly wait for health checks and for containers to count as stable.


def run_all(projects, opened_platform):
    """The platform's title, and the record of each project that its Docker can run."""
    began = time.monotonic()
    with opened_platform as platform, concurrent.futures.ThreadPoolExecutor(CONCURRENT_PROJECTS) as pool:
        possible = [one for one in projects if one.docker_api <= platform.docker_api]
        records = dict(zip(possible, pool.map(lambda one: one.run(platform), possible), strict=True))
    print(f"{platform.title}: {len(records)} projects, {sum(len(one.observations) for one in records.values())} observations, "
          f"{time.monotonic() - began:.0f} s; Docker is too old for {[one.name for one in projects if one not in possible]}")
    return platform.title, records


def report(title, project, record, faults):
    if faults:
        print(f"---- {project.name} on {title}\n{record.transcript}")
    return [f"{project.name} on {title}: {fault}" for fault in faults]


def check_projects(projects, clusters):
    assert projects
    exceptions, images = read_exceptions(), {"app"}.union(*(one.images for one in projects))
    title, judged = run_all(projects, compose_platform(images))
    faults = [line for one, record in judged.items() for line in report(title, one, record, check_judge(record))]
    for nodes in clusters:
        title, records = run_all(projects, cluster_platform(images, nodes))
        for one, record in records.items():
            faults += report(title, one, record, compare(judged[one], record, exceptions, one.warnings))
    assert not faults, "\n".join(faults)
    return records


def assert_spread(records):
    """The files have no constraints, so only the scheduler spreads them."""
    is_spread = [max(one.containers) < sum(one.containers) for one in records.values() if sum(one.containers) > 1]
    print(f"{sum(is_spread)} of the {len(is_spread)} projects with several containers ran on several nodes")
    assert sum(is_spread) >= len(is_spread) / 2 > 0


def test_the_main_projects_behave_as_under_docker_compose():
    assert_spread(check_projects([one for one in PROJECTS if one.ci], ["abc"]))


@pytest.mark.long
@pytest.mark.timeout(1800)
def test_all_projects_behave_as_under_docker_compose():
    selected = [one for one in PROJECTS if re.search(os.environ.get("CLOUDULER_PARITY", ""), one.name)]
    records = check_projects(selected, ["a", "abc"])
    if selected == PROJECTS:
        assert_spread(records)
        observed = {one.differs.row for record in records.values() for one in record.observations if one.differs}
        assert observed == set(read_exceptions()), "each row of the table needs a project that shows it"


def record_of(value, differs=None, output=""):
    return Record([Observation("deploy", "ok", "ok"), Observation("page", value, re.compile("web"), differs)], output)


def test_equal_failures_and_empty_expectations_are_faults():
    assert check_judge(record_of("web")) == []
    assert check_judge(record_of("failed"))
    assert check_judge(Record([Observation("a", "", ""), Observation("b", "ok", "ok")]))
    assert check_judge(Record([Observation("deploy", "ok", "ok")]))


def test_a_difference_needs_a_row_a_warning_and_its_stated_value():
    def faults(*arguments):
        return compare(record_of("web"), record_of(*arguments), {"Row": ["beware"]})
    assert faults("web") == faults("other", Differs("Row", "other"), "warning: beware") == []
    assert faults("web 2")
    assert faults("web", None, "warning: beware")
    assert faults("other", Differs("Row", "other"))
    assert faults("other", Differs("No row", "other"), "warning: beware")
    assert faults("web", Differs("Row", "other"), "warning: beware")
    assert compare(record_of("web"), Record(), {})
