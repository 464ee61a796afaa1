"""On real Docker: subpaths, tmpfs options, `volumes_from`, and volumes with a driver."""
import contextlib
import json
import re

import pytest
from conftest import wait_for
from docker_host import IMAGE, Network
from volume_plugin import PLUGIN, volume_plugin
from volume_stacks import VolumeCluster, idle_service


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with contextlib.closing(Network()) as network:
        yield VolumeCluster(network, tmp_path_factory.mktemp("cluster"))


@pytest.fixture(scope="module")
def plugin_volumes(cluster):
    """Only the node b has the plugin."""
    with volume_plugin(cluster.nodes["b"].host) as volumes:
        yield volumes


def part(subpath, target, source="data", **more):
    return {"type": "volume", "source": source, "target": target, "volume": {"subpath": subpath}} | more


def wait_for_reason(cluster, instance, text):
    """Returns the instance as JSON text, once that contains the text."""
    def reported():
        found = json.dumps(cluster.first.instance(instance))
        return text in found and found
    try:
        return wait_for(f"{instance} to report {text}", reported)
    except BaseException:
        print(cluster.first.instance(instance))
        raise


def docker_version(node):
    return int(node.host.docker("version", "--format={{.Server.Version}}").split(".")[0])


def test_a_subpath_shows_only_that_part_of_the_volume(cluster):
    a = cluster.nodes["a"]
    a.host.docker("volume", "create", "--label=com.docker.compose.project=parts", "parts_data")
    a.host.docker("run", "--rm", "--network=none", "-v", "parts_data:/d", IMAGE, "sh", "-c",
                  "mkdir -p /d/real/deep /d/empty; echo text >/d/real/file; ln -s real /d/link; ln -s /etc /d/out")
    services = {"good": idle_service(part("link", "/folder"), part("real/file", "/file", read_only=True), part("empty", "/bin")),
                "late": idle_service(part("later", "/later"), restart="always"),
                "escapes": idle_service(part("out", "/out"))}
    assert "parts_data" not in str(cluster.deploy("parts", json.dumps({"services": services, "volumes": {"data": {}}}))["warnings"])

    good = cluster.container("parts.good.1")  # It runs, so the empty subpath has got the image's /bin.
    assert good.exec("ls /folder; cat /file; echo new >/folder/deep/new").split() == ["deep", "file", "text"]
    assert good.exec("echo changed >/file") is None
    is_native = docker_version(a) >= 26
    escape = "escapes the base" if is_native else "a symbolic link leads out of the volume"
    wait_for_reason(cluster, "parts.escapes.1", escape)
    wait_for_reason(cluster, "parts.late.1", "cannot access path" if is_native else "subpath later of volume parts_data")
    assert a.host.docker("run", "--rm", "--network=none", "-v", "parts_data:/d", IMAGE, "sh", "-c",
                         "mkdir /d/later && cat /d/real/deep/new") == "new"
    late = cluster.container("parts.late.1")

    a.host.docker("run", "--rm", "--network=none", "-v", "parts_data:/d", IMAGE, "sh", "-c", "rmdir /d/later && ln -s /etc /d/later")
    late.exec("kill 1")
    wait_for_reason(cluster, "parts.late.1", escape)
    cluster.remove("parts")


def test_tmpfs_options_limits_and_a_repeated_target_reach_the_container(cluster):
    service = idle_service({"type": "tmpfs", "target": "/long", "tmpfs": {"mode": "0750", "size": "1m"}}, "data:/twice", "other:/twice",
                           tmpfs=["/short:exec,uid=7,gid=8,mode=710,size=2m", "/plain"],
                           cpu_quota=50000, cpu_period=200000, mem_limit="64m", memswap_limit="96m")
    printed = cluster.deploy_file("options", {"app": service}, volumes={"data": {}, "other": {}})
    assert "mounts the same target /twice" in printed
    app = cluster.container("options.app.1")
    assert app.exec("stat -c '%a %u:%g' /long /short /plain").split("\n") == ["750 0:0", "710 7:8", "1777 0:0"]
    assert app.exec("grep noexec /proc/mounts | cut -d' ' -f2 | grep -E '^/(long|short|plain)' | sort").split() == ["/long", "/plain"]
    assert "size=2048k" in app.exec("grep ' /short ' /proc/mounts")
    found = app.inspect()
    assert [one["Name"] for one in found["Mounts"] if one["Type"] == "volume"] == ["options_other"]
    has_controller = app.node.host.docker("info", "--format={{.CPUCfsQuota}}") == "true"  # Otherwise Docker discards the limit.
    assert (found["HostConfig"]["CpuQuota"], found["HostConfig"]["CpuPeriod"]) == ((50000, 200000) if has_controller else (0, 0))


def test_volumes_from_shares_data_and_never_replaces_it_silently(cluster):
    database = idle_service("data:/data", "/anonymous")
    cluster.deploy_file("from", {"db": database})
    cluster.mark("from.db.1", "/anonymous", "/data")
    services = {"db": database, "backup": idle_service(volumes_from=["db:ro"])}
    refusal = cluster.deploy_file("from", services, fails=True)
    export, load = (command.split()[1:] for command in refusal.split("`")[-2].split("|"))

    archive = str(cluster.folder / "anonymous.tar")
    cluster.cli("service", "stop", "from.db")
    cluster.cli(*export, "--output", archive)
    cluster.cli(*load, "--input", archive)
    cluster.redeploy("from")
    cluster.change("from", "service", "start", "from.db")
    assert cluster.marks("from.db.1") == cluster.marks("from.backup.1") == ["/anonymous", "/data"]
    assert cluster.container("from.db.1").exec("touch /anonymous/new") == ""
    assert cluster.container("from.backup.1").exec("ls /anonymous/new && ! touch /anonymous/new && ! touch /data/new")
    assert "Mount that volume" in cluster.deploy_file("from", {"db": database}, fails=True)


def overlay(folder):
    """The options of a real mount of Docker's local driver, which writes to folder/upper."""
    for name in ("lower", "upper", "work"):
        (folder / name).mkdir(parents=True)
    return {"type": "overlay", "device": "overlay", "o": f"lowerdir={folder}/lower,upperdir={folder}/upper,workdir={folder}/work"}


def test_all_users_of_a_volume_with_options_stay_on_its_node(cluster):
    b = cluster.nodes["b"]
    volumes = {"data": {"driver_opts": overlay(b.host.dir / "first")}}
    printed = cluster.deploy_file("share", {"app": idle_service("data:/data", on="b")}, volumes=volumes)
    assert printed.count("cannot be fenced") == 1
    cluster.mark("share.app.1", "/data")
    assert (b.host.dir / "first/upper/mark").exists()
    printed = cluster.deploy_file("guest", {"app": idle_service("data:/data", scale=2)}, volumes={"data": {"name": "share_data"}})
    assert "separate copy" not in printed and "keeps them" not in printed
    assert [one["node"] for one in cluster.instances("guest")] == ["b", "b"]

    assert "driver" in cluster.cli("volume", "move", "share_data", "--to", "drive:shared", fails=True)
    assert "cannot be fenced" in cluster.cli("instance", "move", "guest.app.2", "--to", "a", "--leave-volumes", fails=True)
    assert "keeps them" not in cluster.redeploy("share")
    volumes = {"data": {"driver_opts": overlay(b.host.dir / "second")}}
    assert "keeps them" in cluster.deploy_file("share", {"new": idle_service("data:/data")}, volumes=volumes)
    assert cluster.marks("share.new.1") == ["/data"]

    cluster.first.put("/v1/nodes/b", {"availability": "drained"})
    wait_for("the drain", lambda: not b.host.docker("ps", "-q", "--filter=volume=share_data"))
    assert {one["node"] for one in cluster.instances("guest") + cluster.instances("share")} == {None}
    cluster.first.put("/v1/nodes/b", {"availability": "active"})
    assert cluster.marks("guest.app.2") == ["/data"]
    assert "share_data" not in cluster.nodes["a"].host.docker("volume", "ls", "-q")


def test_a_plugin_gets_its_options_and_no_error_shows_a_password(cluster, plugin_volumes):
    secret = {"password": "${PASSWORD}"}
    project = {"services": {name: idle_service(f"{name}:/data", on="b") for name in ("good", "refused", "unmountable")}
               | {"part": idle_service(part("inner", "/data", "good"))},
               "volumes": {"good": {"driver": PLUGIN, "driver_opts": secret},
                           "refused": {"driver": PLUGIN, "driver_opts": secret | {"refuse": "1"}},
                           "unmountable": {"driver_opts": {"type": "ext4", "device": "/missing", "o": "pass=${PASSWORD}"}}}}
    request = {"compose": json.dumps(project), "variables": {"PASSWORD": "hunter2"}}
    cluster.first.put("/v1/stacks/plugged", request)
    assert cluster.container("plugged.good.1").exec("mkdir /data/inner && echo /data >/data/inner/mark") == ""
    b = cluster.nodes["b"]
    assert plugin_volumes == {"plugged_good": {"password": "hunter2"}}
    assert (b.host.dir / "plugin/plugged_good/inner/mark").exists()
    assert "keeps them" not in str(cluster.first.put("/v1/stacks/plugged", request))
    if docker_version(b) >= 26:
        assert cluster.marks("plugged.part.1") == ["/data"]
    else:
        wait_for_reason(cluster, "plugged.part.1", "needs Docker 26 or later")

    assert "hunter2" not in wait_for_reason(cluster, "plugged.refused.1", "bad options")
    wait_for_reason(cluster, "plugged.unmountable.1", "failed to mount local volume")
    assert re.search(r"mount /missing:\S+/_data: [a-z ]+$", cluster.first.instance("plugged.unmountable.1")["why"])
    assert all("hunter2" not in node.output() for node in cluster.nodes.values())
    cluster.remove("plugged")
    wait_for("the containers to go", lambda: not b.host.docker("ps", "-aq", "--filter=name=plugged-")
             and not cluster.first.get("/v1/instances").get("leaving"))
    cluster.cli("volume", "rm", "plugged_good", "--yes")
    assert plugin_volumes == {}
