"""On real Docker: no deploy starts a container on empty storage in place of its data, or beside another writer."""
import contextlib
import re

import pytest
from conftest import wait_for
from docker_host import IMAGE, Network
from volume_stacks import VOLUME_IMAGE, VolumeCluster, idle_service

COMPOSE_LABEL = "com.docker.compose.project"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with contextlib.closing(Network()) as network:
        yield VolumeCluster(network, tmp_path_factory.mktemp("cluster"))


@pytest.fixture
def default_drive(cluster):
    cluster.cli("settings", "set", "volumes.default_drive=shared")
    yield
    cluster.cli("settings", "set", "volumes.default_drive=")


def leave_volume(node, name, *labels):
    """Creates a volume with a mark for /data, as a project that ran on the node would have."""
    node.host.docker("volume", "create", *(f"--label={label}" for label in labels), name)
    node.host.docker("run", "--rm", "--network=none", "-v", f"{name}:/data", IMAGE, "sh", "-c", "echo /data >/data/mark")


def volume_lines(printed):
    return re.findall(r"^volume (\S+: .*)$", printed, re.M)


def test_a_foreign_writer_stops_the_first_deploy_unless_it_is_allowed(cluster):
    b = cluster.nodes["b"]
    leave_volume(b, "foreign_data", "com.docker.stack.namespace=foreign")
    b.host.docker("run", "-d", "--network=none", "--name=old-writer", "-v", "foreign_data:/data", IMAGE, "sleep", "9999")
    refusal = cluster.deploy_file("foreign", {"db": idle_service("data:/data")}, fails=True)
    assert "container old-writer" in refusal and "--allow-foreign-writers foreign_data" in refusal
    assert cluster.instances("foreign") == []
    assert "has no volume" in cluster.redeploy("foreign", "--allow-foreign-writers", "typo", fails=True)

    assert volume_lines(cluster.redeploy("foreign", "--allow-foreign-writers", "data")) == ["foreign_data: adopted on node b"]
    assert cluster.marks("foreign.db.1") == ["/data"]
    assert volume_lines(cluster.redeploy("foreign")) == []

    cluster.cli("stack", "stop", "foreign")
    assert "container old-writer" in cluster.cli("stack", "start", "foreign", fails=True)


def test_a_deploy_names_the_host_directory_and_the_anonymous_data_of_an_old_container(cluster):
    b = cluster.nodes["b"]
    directory = f"{b.dir}/directory:/host"
    b.host.docker("run", "--network=none", "--name=old-db", f"--label={COMPOSE_LABEL}=old", "--label=com.docker.compose.service=db",
                  "-v", directory, "-v", "/empty", VOLUME_IMAGE, "touch", "/image/row")
    services = {"db": idle_service(directory, "/empty", image=VOLUME_IMAGE)}
    printed = cluster.deploy_file("old", services, "--dry-run", fails=True)
    assert re.findall(r"volume (\S+) would start empty, but container old-db on node b", printed) == ["old.db.1:/image"]
    assert "give the service the constraint `node.name == b`" in printed
    assert "old.db: created" in cluster.redeploy("old", "--new-volume", "old.db.1:/image", "--dry-run")


def test_a_renamed_service_waits_for_the_old_writer_and_keeps_all_volumes(cluster):
    script = "trap 'sleep 2; echo stop >>/data/log; exit' TERM; echo start >>/data/log; sleep 9999 & wait"
    service = idle_service("data:/data", "/anonymous", image=VOLUME_IMAGE, command=["sh", "-c", script], stop_grace_period="1m")
    cluster.deploy_file("renamed", {"cache": service})
    cluster.mark("renamed.cache.1", "/anonymous", "/data", "/image")

    printed = cluster.deploy_file("renamed", {"redis": service})
    assert sorted(re.findall(r"service redis takes over (\S+) from service cache", printed)) == ["/anonymous", "/image"]
    assert cluster.container("renamed.redis.1").exec("cat /data/log").split() == ["start", "stop", "start"]
    assert cluster.marks("renamed.redis.1") == ["/anonymous", "/data", "/image"]


def test_scaling_to_zero_stopping_and_removing_keep_all_volumes(cluster):
    database = idle_service("data:/data", "/anonymous", image=VOLUME_IMAGE)
    cluster.deploy_file("idle", {"db": database, "web": idle_service(scale=2)})
    folders = ["/anonymous", "/data", "/image"]
    cluster.mark("idle.db.1", *folders)

    def running():
        return sorted(name for host in cluster.hosts
                      for name in host.docker("ps", "--filter=name=idle-", "--format={{.Names}}").split())

    cluster.cli("service", "scale", "idle.db=0")
    assert [one["in_use"] for one in cluster.volumes("idle")] == [True] * 3
    cluster.change("idle", "service", "scale", "idle.db=1")
    assert cluster.marks("idle.db.1") == folders

    cluster.cli("service", "stop", "idle.db")
    assert running() == ["idle-web-1", "idle-web-2"]
    cluster.redeploy("idle")
    assert "clouduler service start idle.db" in cluster.cli("stack", "ps", "idle")
    cluster.change("idle", "service", "start", "idle.db")
    assert cluster.marks("idle.db.1") == folders

    cluster.change("idle", "service", "scale", "idle.web=3")
    cluster.cli("stack", "stop", "idle")
    assert running() == []
    cluster.cli("stack", "start", "idle")
    assert running() == ["idle-db-1", "idle-web-1", "idle-web-2", "idle-web-3"]
    assert cluster.marks("idle.db.1") == folders

    cluster.cli("stack", "rm", "idle")
    cluster.redeploy("idle")
    assert cluster.marks("idle.db.1") == folders
    assert len(cluster.volumes("idle")) == 3


def test_existing_volumes_are_adopted_on_their_nodes_despite_a_default_drive(cluster, default_drive):
    a, b = cluster.nodes.values()
    leave_volume(a, "adopted_one", f"{COMPOSE_LABEL}=adopted")
    leave_volume(b, "adopted_two", f"{COMPOSE_LABEL}=adopted")
    leave_volume(b, "legacy")
    leave_volume(b, "adopted_unlabelled")
    volumes = {"one": {}, "two": {}, "unlabelled": {}, "legacy": {"external": True}, "fresh": {}}
    services = {key: idle_service(f"{key}:/data") for key in volumes}
    refusal = cluster.deploy_file("adopted", services, volumes=volumes, fails=True)
    assert "--adopt-volume adopted_unlabelled" in refusal and "--new-volume adopted_unlabelled" in refusal

    expected = ["adopted_fresh: new and empty on drive:shared/adopted/fresh", "adopted_one: adopted on node a",
                "adopted_two: adopted on node b", "adopted_unlabelled: adopted on node b", "legacy: adopted on node b"]
    assert volume_lines(cluster.redeploy("adopted", "--adopt-volume", "unlabelled", "--dry-run")) == expected
    assert cluster.instances("adopted") == []
    assert volume_lines(cluster.redeploy("adopted", "--adopt-volume", "unlabelled")) == expected
    assert [key for key in volumes if cluster.marks(f"adopted.{key}.1") != ["/data"]] == ["fresh"]
    assert [path.name for path in (cluster.shared / "adopted").iterdir()] == ["fresh"]


def test_deleting_the_local_driver_keeps_the_volume(cluster, default_drive):
    services = {"db": idle_service("data:/data")}
    cluster.deploy_file("local", services, "--failover-defaults=false", volumes={"data": {"driver": "local"}})
    cluster.mark("local.db.1", "/data")
    before = cluster.container("local.db.1")
    [line] = volume_lines(cluster.deploy_file("local", services, "--dry-run"))
    assert line.startswith(f"local_data: kept on node {before.node.name} instead of drive:shared/local/data")
    cluster.redeploy("local")
    assert cluster.container("local.db.1") == before
    assert cluster.marks("local.db.1") == ["/data"]


def test_only_the_user_replaces_a_volume_and_its_data_stays(cluster):
    b = cluster.nodes["b"]
    volumes = {"data": {}, "other": {}}
    cluster.deploy_file("renewed", {"db": idle_service("data:/data", on="b")}, volumes=volumes)
    cluster.mark("renewed.db.1", "/data")
    assert volume_lines(cluster.redeploy("renewed", "--dry-run")) == ["renewed_data: kept on node b"]
    assert volume_lines(cluster.deploy_file("renewed", {"db": idle_service("other:/data", on="b")}, volumes=volumes)) == [
        "renewed_other: new and empty", "renewed_data: left behind on node b"]
    assert cluster.marks("renewed.db.1") == []
    cluster.change("renewed", "stack", "rollback", "renewed")
    assert cluster.marks("renewed.db.1") == ["/data"]

    assert volume_lines(cluster.deploy_file("renewed", {"db": idle_service("data:/data", on="b")}, "--new-volume", "data")) == [
        "renewed_data: new and empty", "renewed_data: left behind on node b as a retired copy"]
    assert cluster.marks("renewed.db.1") == []
    [retired] = [one["name"] for one in cluster.volumes("renewed") if one["phase"] == "retired"]
    assert b.host.docker("run", "--rm", "--network=none", "-v", f"{retired}:/data", IMAGE, "cat", "/data/mark") == "/data"


def test_a_volume_that_docker_has_deleted_is_not_created_again(cluster):
    b = cluster.nodes["b"]
    cluster.deploy_file("pruned", {"db": idle_service("data:/data", on="b")})
    cluster.mark("pruned.db.1", "/data")
    cluster.cli("service", "scale", "pruned.db=0")
    wait_for("the container to be removed", lambda: not b.host.docker("ps", "-aq", "--filter=volume=pruned_data"))
    b.host.docker("volume", "rm", "pruned_data")

    cluster.cli("service", "scale", "pruned.db=1", "--detach")
    wait_for("the node to report the loss", lambda: "--new-volume pruned_data" in str(cluster.first.instance("pruned.db.1")["why"]))
    cluster.cli("stack", "rm", "pruned")
    assert "had data on node b" in cluster.redeploy("pruned", fails=True)
    assert "pruned_data" not in b.host.docker("volume", "ls", "-q")
    b.host.docker("volume", "create", "pruned_data")  # As `docker run -v pruned_data:/data` does.
    assert "had data on node b" in cluster.redeploy("pruned", fails=True)
    assert volume_lines(cluster.redeploy("pruned", "--new-volume", "pruned_data")) == ["pruned_data: new and empty"]
    assert cluster.marks("pruned.db.1") == []


def test_only_an_image_volume_is_left_behind_by_a_failed_node(cluster):
    """This test is the last, because it leaves the node b switched off."""
    a, b = cluster.nodes.values()
    services = {"image": idle_service(image=VOLUME_IMAGE, on="b"), "anonymous": idle_service("/anonymous", on="b")}
    cluster.deploy_file("failover", services)
    cluster.deploy_file("failover", {name: service | {"deploy": {}} for name, service in services.items()})
    assert [cluster.wait_running(f"failover.{name}.1") for name in services] == ["b", "b"]
    cluster.mark("failover.image.1", "/image")
    [volume] = [one["name"] for one in cluster.volumes("failover") if one["type"] == "image"]

    b.power_off()
    printed = cluster.deploy_file("late", {"db": idle_service("data:/data", on="a")})
    assert "node b did not respond, and may already have a volume named late_data" in printed

    cluster.wait_running("failover.image.1", on={"a"})
    assert cluster.marks("failover.image.1") == []
    texts = [one["text"] for one in a.get("/v1/events?limit=1000")["events"] if one["what"] == "volume-left-behind"]
    assert texts == [f"failover.image.1 starts on node a without the data of volume {volume}, which stays on node b"]
    wait_for("the pinned instance to wait", lambda: "volumes are on another node" in str(a.instance("failover.anonymous.1")["why"]))
