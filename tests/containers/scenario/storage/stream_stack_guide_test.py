"""The procedures of docs/how-to/streams-on-containers.md, on the storage of `clouduler storage init`."""
import re
import shutil

import pytest
from doc_examples import container_steps, run_in_one_shell
from self_hosting_test import STACK, import_images
from storage_lab import INIT_STORAGE, storage_lab
from streams_on_storage import DATABASE, StreamStack

from conftest import ROOT

pytestmark = [pytest.mark.long, pytest.mark.ceph, pytest.mark.timeout(1800)]
GUIDE = "docs/how-to/streams-on-containers.md"


def guide_block(text, page=GUIDE):
    """The block of commands that contains this text."""
    block, = (block for block in re.findall(r"```sh\n(.*?)```", (ROOT / page).read_text(), re.S) if text in block)
    return block


def containers(stack):
    return {one["container"] for one in stack.lab.first.json("stack ps streams")["instances"]}


def lose_the_directory(stack):
    def secrets():
        return [(stack.directory / name).read_text() for name in ("postgres-password", "admin.token", "ca.pem", "cert.pem", "key.pem")]
    before, running = secrets(), containers(stack)
    shutil.rmtree(stack.directory)
    assert "does not have its files" in stack.shell("! clouduler storage deploy-streams 2>&1")
    stack.shell(guide_block("/run/secrets"))
    stack.deploy()
    stack.shell("cd streams; clouduler stack deploy streams")
    assert (secrets(), containers(stack)) == (before, running)


def stop_one_gateway(stack):
    """With the WAL in the bucket."""
    def fenced():
        return [node["address"] for node in lab.wait("the admin API", stack.nodes) if node["fenced"]]
    lab, host = stack.lab, stack.lab.hosts["c"]
    with stack.verified() as verification:
        host.sh("systemctl stop ceph-radosgw@rgw.c")
        assert lab.wait("a stream node to leave", fenced) == [f"https://{host.address}:4437"]
        verification.wait_for_writes()
        host.sh("systemctl start ceph-radosgw@rgw.c")
        lab.wait("the stream node to rejoin", lambda: not fenced())


def check_the_pool(stack):
    """Its key reaches no other pool, its copies count, and a full pool refuses appends until it has room."""
    host, pool = stack.lab.first, "clouduler-streams-wal"
    rados = f"rados --conf streams/ceph.conf --id {pool}"
    assert "/origin" in stack.shell(f"{rados} --pool {pool} ls")
    assert "not permitted" in stack.shell(f"! {rados} --pool cephfs_data put name /etc/hostname 2>&1")
    host.sh(f"ceph osd pool set {pool} min_size 1")
    stack.lab.wait("a warning", lambda: f"{pool} can lose acknowledged writes" in str(host.json("storage status")))
    host.sh(f"ceph osd pool set {pool} min_size 2; ceph osd pool set-quota {pool} max_bytes 1")
    append = "echo more | (. streams/client.env; timeout 20 clouduler stream append orders --token-file app.token) 2>&1"
    stack.lab.wait("a refused append", lambda: "quota" in stack.shell(f"{append} || true"))
    host.sh(f"ceph osd pool set-quota {pool} max_bytes 0")
    stack.lab.wait("an append", lambda: stack.shell(f"{append}; echo done"))


def lose_the_database(stack):
    stack.shell(f"""cd streams
        STREAMS_REPLICAS=0 clouduler stack deploy streams --new-volume {DATABASE}
        clouduler service run streams.admin -- admin recover --yes
        clouduler stack deploy streams""")


@pytest.mark.parametrize("system", ["debian-13"])
def test_the_stack_survives_the_loss_of_its_directory_and_of_a_gateway(system, tmp_path):
    with storage_lab(system, tmp_path) as lab:
        lab.follow(INIT_STORAGE)
        stack = StreamStack(lab)
        assert "hello" in run_in_one_shell(container_steps(GUIDE), stack.shell).splitlines()
        lose_the_directory(stack)
        check_the_pool(stack)
        stop_one_gateway(stack.deploy("--wal s3"))
        stack.shell(guide_block("mon_allow_pool_delete"))
        assert "streams" not in stack.shell("ceph osd pool ls; radosgw-admin bucket list")


@pytest.mark.parametrize("system", ["debian-12"])
def test_the_stack_of_an_earlier_release_moves_its_wal_to_rados_under_load(system, tmp_path):
    with storage_lab(system, tmp_path) as lab:
        lab.follow(INIT_STORAGE)
        stack = StreamStack(lab)
        stack.deploy_with_release("0.4.0")
        with stack.verified() as verification:
            assert "lacks the secret ceph-config" in stack.shell("! clouduler storage deploy-streams --wal rados 2>&1")
            stack.shell("mv streams/compose.yaml.new streams/compose.yaml")
            assert "is at level 11" in stack.shell("! clouduler storage deploy-streams --wal rados 2>&1")
            stack.shell(guide_block("finalize-upgrade"))
            verification.wait_for_writes()
            assert lab.first.sh("rados --pool clouduler-streams-wal ls").count("/origin") == 3


@pytest.mark.parametrize("system", ["debian-12"])
def test_streams_and_tokens_move_from_the_earlier_stack_and_survive_the_loss_of_the_database(system, tmp_path):
    with storage_lab(system, tmp_path) as lab:
        lab.follow(INIT_STORAGE)
        stack, earlier = StreamStack(lab), lab.nas / "earlier"
        earlier.mkdir()
        variables = import_images([lab.first.host], tmp_path) | {"STREAMS_HOST": lab.first.address, "STREAMS_DRIVE": "ceph"}
        (earlier / ".env").write_text("".join(f"{name}={value}\n" for name, value in variables.items()))
        shutil.copy(STACK, earlier)
        run_in_one_shell(container_steps("docs/how-to/upgrade.md", "earlier"),
                         lambda script: stack.shell(f"cd earlier; export CLOUDULER_SEND_IMAGES=true\n{script}"))
        assert "this command did not create it" in stack.shell("! clouduler storage deploy-streams 2>&1")
        stack.shell("cd earlier\n" + guide_block("admin backup", "docs/how-to/upgrade.md"))
        stack.restore()
        assert "hello" in stack.shell(". streams/client.env; clouduler stream read orders --token-file earlier/app.token").splitlines()
        stack.shell("echo later | (. streams/client.env; clouduler stream append orders --token-file earlier/app.token)")
        lose_the_database(stack)
        assert stack.client("stream read orders").split() == ["hello", "later"]
        stack.client("fsck --online")
        stack.restore()
        assert stack.client("stream read orders").split() == ["hello"]
