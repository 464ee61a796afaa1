"""Builds, images without a registry, registry logins and the image clean-up on three Docker hosts."""
import base64
import hashlib
import io
import json
import os
import pathlib
import shutil
import subprocess
import tarfile

import pytest
import requests

from conftest import BINARY, ROOT, wait_for
from container_cluster import PATIENCE_SEC, ContainerCluster
from docker_host import IMAGE, Network

SETTINGS = {"probe_interval": "1s", "fence_timeout": "8s", "node_timeout": "12s", "stop_grace": "1s"}
REGISTRY = "127.0.0.1:5000"
PASSWORD = "correct horse"
SLEEPER = {"init": True, "command": ["sleep", "100000"], "network_mode": "none", "restart": "always"}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    network = Network()
    try:
        cluster = ContainerCluster(network, tmp_path_factory.mktemp("images") / "shared", settings=SETTINGS)
        for node in cluster.nodes.values():
            script = shutil.copy(ROOT / "tests/containers/support/registry.py", node.dir)
            node.host.popen("python3", script, "5000", f"ann:{PASSWORD}")
        for node in cluster.nodes.values():
            wait_for("the registry", lambda host=node.host: host.run("sh", "-c", f"curl -s {REGISTRY}/v2/ || true"), PATIENCE_SEC)
        yield cluster
    finally:
        network.close()


def cli(cluster, *words, status=0, stdin="", variables=None):
    """Runs a command outside the hosts, with the Docker of node a as the local Docker. Returns all its output."""
    env = os.environ | {"DOCKER_HOST": f"unix://{cluster.first.host.socket}"} | (variables or {})
    done = subprocess.run([str(word) for word in (BINARY, *words, "--api", cluster.first.url)], input=stdin, env=env,
                          capture_output=True, text=True, check=False)
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def deploy(cluster, folder, stack, service, *flags, status=0, variables=None):
    (folder / "compose.yaml").write_text(json.dumps({"services": {"web": SLEEPER | service}}))
    return cli(cluster, "stack", "deploy", "-c", folder / "compose.yaml", stack, "--timeout", PATIENCE_SEC, *flags, status=status,
               variables=variables)


def on(name):
    return {"deploy": {"placement": {"constraints": [f"node.name == {name}"]}}}


def has_image(node, name):
    return subprocess.run(["docker", "-H", f"unix://{node.host.socket}", "image", "inspect", name], capture_output=True,
                          check=False).returncode == 0


def container_of(cluster, stack):
    node = cluster.nodes[cluster.wait_running(f"{stack}.web.1")]
    return node, node.host.docker("ps", "-q", "--filter", f"name={stack}-web")


def restart_with(node, images):
    node.terminate()
    node.config.write_text(json.dumps(json.loads(node.config.read_text()) | {"images": images}))
    node.start().wait_ready()


def sent_name(image_id):
    return "clouduler.invalid/image:" + image_id.removeprefix("sha256:")


def tar_of(files):
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    return archive.getvalue()


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def small_image(text, tags=(), layer=None):
    """The ID and archive of an image with one file. `layer` replaces the layer that the configuration names."""
    content = tar_of({"file": text.encode()})
    architecture = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    config = json.dumps({"architecture": architecture, "os": "linux", "rootfs": {"type": "layers", "diff_ids": [digest(content)]}}).encode()
    manifest = json.dumps([{"Config": "c.json", "RepoTags": list(tags), "Layers": ["l.tar"]}]).encode()
    return digest(config), tar_of({"c.json": config, "l.tar": layer or content, "manifest.json": manifest})


def upload(node, image_id, archive):
    """Returns the final response of the distribution."""
    name = node.post(f"/v1/images/{image_id}/uploads", {"size": len(archive)})["upload"]
    node.put(f"/v1/images/uploads/{name}", {"offset": 0, "base64": base64.b64encode(archive).decode()})
    while True:
        response = requests.post(f"{node.url}/v1/images/{image_id}/distribute", json={"upload": name}, timeout=PATIENCE_SEC).json()
        if response.get("ready") is not False:
            return response


def test_a_build_is_uploaded_once_and_only_a_changed_build_restarts(cluster, tmp_path):
    (tmp_path / "web").mkdir()
    (tmp_path / "web/Dockerfile").write_text(f"FROM {IMAGE}\nARG TEXT\nENV TEXT=$TEXT\nCOPY data /data\n")
    (tmp_path / "web/data").write_bytes(os.urandom(5 << 20))
    service = {"build": {"context": "web", "args": {"TEXT": "one; $$(two)"}}} | on("c")
    assert "deploy without --no-build" in deploy(cluster, tmp_path, "built", service, "--no-build", status=1)
    assert "uploading" in deploy(cluster, tmp_path, "built", service, "--detach")
    node, first = container_of(cluster, "built")
    assert node.host.docker("exec", first, "sh", "-c", "echo $TEXT") == "one; $(two)"
    assert "uploading" not in deploy(cluster, tmp_path, "built", service)
    assert container_of(cluster, "built")[1] == first
    (tmp_path / "web/data").write_text("second")
    assert "uploading" in deploy(cluster, tmp_path, "built", service)
    assert node.host.docker("exec", container_of(cluster, "built")[1], "cat", "/data") == "second"
    (tmp_path / "web/Dockerfile").write_text("NONSENSE\n")
    assert "service web: `docker build` failed" in deploy(cluster, tmp_path, "built", service, status=1)
    assert "--send-images" in deploy(cluster, tmp_path, "built", {"image": f"{REGISTRY}/local-only"} | on("c"), status=1)
    cluster.remove("built")


def find_docker(has_buildkit):
    """Variables that select a `docker` program with or without BuildKit."""
    for folder in os.environ["PATH"].split(":"):
        if program := shutil.which("docker", path=folder):
            env = os.environ | {"DOCKER_BUILDKIT": "1"}
            asked = subprocess.run([program, "build", "--help"], env=env, capture_output=True, check=False)
            if (asked.returncode == 0) == has_buildkit:
                return {"PATH": f"{folder}:{os.environ['PATH']}"}
    return pytest.skip(f"this machine has no docker program {'with' if has_buildkit else 'without'} BuildKit")


def test_a_build_uses_buildkit_unless_the_classic_builders_image_is_still_current(cluster, tmp_path):
    docker = find_docker(has_buildkit=True)
    service = {"build": "."} | on("a")
    (tmp_path / ".dockerignore").write_text("compose.yaml")
    (tmp_path / "data").write_text("kit")
    (tmp_path / "Dockerfile").write_text(f"FROM {IMAGE}\nCOPY data /data\n")
    deploy(cluster, tmp_path, "kit", service, "--detach", variables=docker | {"DOCKER_BUILDKIT": "0"})
    first = container_of(cluster, "kit")
    assert "kit.web: unchanged" in deploy(cluster, tmp_path, "kit", service, "--dry-run", variables=docker)
    assert "uploading" not in deploy(cluster, tmp_path, "kit", service, "--detach", variables=docker)
    assert container_of(cluster, "kit") == first

    (tmp_path / "Dockerfile").write_text(f"FROM {IMAGE}\nCOPY --chmod=750 data /data\nENV A=b\n")
    deploy(cluster, tmp_path, "kit", service, variables=docker)
    node, container = container_of(cluster, "kit")
    assert node.host.docker("exec", container, "stat", "-c", "%a", "/data") == "750"
    output = deploy(cluster, tmp_path, "kit", service, "--dry-run", variables=docker)
    assert "kit.web: unchanged" in output and "has changed" not in output

    (tmp_path / "Dockerfile").write_text("FROM scratch\nCOPY data /data\n")
    deploy(cluster, tmp_path, "kit", service | {"platform": "linux/s390x"}, "--detach", variables=docker)
    assert node.host.docker("image", "inspect", "--format", "{{.Architecture}}", "kit-web") == "s390x"
    cluster.remove("kit")


def test_a_failure_of_the_classic_builder_names_the_missing_plugin(cluster, tmp_path):
    (tmp_path / "Dockerfile").write_text(f"FROM {IMAGE}\nCOPY --chmod=750 Dockerfile /data\n")
    docker = find_docker(has_buildkit=False)
    assert "install its buildx plugin" in deploy(cluster, tmp_path, "old", {"build": "."}, status=1, variables=docker)


def build_variant(node, name, text):
    folder = node.dir / "variant"
    folder.mkdir(exist_ok=True)
    (folder / "Dockerfile").write_text(f"FROM {IMAGE}\nENV TEXT={text}\nLABEL variant=\"\"\n")
    node.host.docker("build", "-q", "-t", name, str(folder))


def wait_for_text(cluster, service, text):
    """Waits until the first instance of the service runs the image that sets TEXT so."""
    def has_text():
        words = [BINARY, "instance", "exec", "--api", cluster.first.url, f"{service}.1", "--", "sh", "-c", "echo $TEXT"]
        return subprocess.run(words, capture_output=True, text=True, check=False).stdout.strip() == text
    wait_for(f"{service} to run {text}", has_text, PATIENCE_SEC)


def test_a_dry_run_and_a_deploy_agree_on_retagged_and_sent_images(cluster, tmp_path):
    name = f"{REGISTRY}/variant"
    service = {"image": name, "pull_policy": "never"} | on("a")

    def predict_and_deploy(*flags):
        plan = deploy(cluster, tmp_path, "same", service, "--dry-run", *flags)
        deploy(cluster, tmp_path, "same", service, "--detach", *flags)
        return plan

    for text, flags, change in [("one", [], "created"), ("two", [], "new local image"), ("three", ["--send-images"], "new image ID")]:
        build_variant(cluster.first, name, text)
        plan = predict_and_deploy(*flags)
        assert change in plan and "uploading" not in plan
        wait_for_text(cluster, "same.web", text)
        container = container_of(cluster, "same")[1]
        assert "same.web: unchanged" in predict_and_deploy(*flags)
        assert container_of(cluster, "same")[1] == container
    build_variant(cluster.first, name, "four")
    plan = predict_and_deploy()
    assert "same.web: unchanged" in plan and "keeps the image" in plan
    assert "same.web: restarts" in predict_and_deploy("--pull")
    wait_for_text(cluster, "same.web", "four")
    cluster.remove("same")


def test_a_service_that_names_a_built_image_is_updated_with_it(cluster, tmp_path):
    name = f"{REGISTRY}/both"
    services = {"web": SLEEPER | {"build": ".", "image": name}, "job": SLEEPER | {"image": f"{name}:latest"} | on("b")}
    (tmp_path / "compose.yaml").write_text(json.dumps({"services": services}))
    words = ["stack", "deploy", "-c", tmp_path / "compose.yaml", "both", "--detach"]
    for text, flags, effect in [("one", [], "created"), ("two", ["--build"], "restarts both.job.1")]:
        (tmp_path / "Dockerfile").write_text(f"FROM {IMAGE}\nENV TEXT={text}\n")
        tagged = cluster.first.host.docker("images", "-q", name)
        assert f"both.job: {effect}" in cli(cluster, *words, *flags, "--dry-run")
        assert cluster.first.host.docker("images", "-q", name) == tagged
        cli(cluster, *words, *flags)
        wait_for_text(cluster, "both.web", text)
        wait_for_text(cluster, "both.job", text)
    for flags in [], ["--build"]:
        assert cli(cluster, *words, *flags, "--dry-run").count(": unchanged") == 2
    sent = cluster.first.host.docker("images", "-q", name).strip()
    (tmp_path / "Dockerfile").write_text(f"FROM {IMAGE}\nENV TEXT=three\n")
    cluster.first.host.docker("build", "--tag", name, tmp_path)
    cli(cluster, *words)
    wait_for_text(cluster, "both.web", "three")
    cluster.first.host.docker("tag", sent, name)
    assert cli(cluster, *words, "--dry-run").count(": unchanged") == 2, "an older local image is not sent"
    cluster.remove("both")


def test_an_archive_cannot_set_tags_or_claim_another_id(cluster):
    node = cluster.nodes["b"]
    before = node.host.docker("images", "-q", IMAGE)
    image_id, archive = small_image("tags", tags=[IMAGE])
    assert f"contains image {image_id}" in upload(node, digest(b"other"), archive)["message"]
    assert "malformed image archive" in upload(node, image_id, archive[:2000])["message"]
    assert "cannot load" in upload(node, image_id, small_image("tags", layer=tar_of({"file": b"swapped"}))[1])["message"]
    assert node.get(f"/v1/images/{image_id}")["nodes"] == []
    assert upload(node, image_id, archive)["nodes"] == ["a", "b"]
    assert node.host.docker("images", "-q", IMAGE) == before
    assert "invalid image ID" in node.post("/v1/images/latest/uploads", {"size": 1}, status=400)["message"]
    assert "32 GiB" in node.post(f"/v1/images/{image_id}/uploads", {"size": 1 << 40}, status=400)["message"]


def test_one_login_serves_every_node_and_its_password_is_never_shown(cluster, tmp_path):
    service = {"image": f"{REGISTRY}/web:1"} | on("c")
    assert "cannot resolve" in deploy(cluster, tmp_path, "private", service, "--detach")
    wait_for("the pull to fail", lambda: "cannot pull" in json.dumps(cluster.first.instance("private.web.1")), PATIENCE_SEC)
    assert "nothing was stored" in cli(cluster, "registry", "login", REGISTRY, "-u", "ann", "-p", "wrong", status=1)
    assert "--password-stdin" in cli(cluster, "registry", "login", REGISTRY, "-u", "ann", status=2)
    shown = cli(cluster, "registry", "login", f"http://{REGISTRY}/", "-u", "ann", "--password-stdin", stdin=PASSWORD + "\n")
    cluster.wait_running("private.web.1", on={"c"})
    assert "cannot resolve" not in deploy(cluster, tmp_path, "private", service, "--detach")
    assert cli(cluster, "registry", "ls").splitlines()[1].split()[:2] == [REGISTRY, "ann"]
    shown += cli(cluster, "registry", "ls", "--json") + json.dumps(cluster.first.get("/v1/events"))
    assert PASSWORD not in shown + "".join(node.output() for node in cluster.nodes.values())
    stored = [file for file in (cluster.first.dir / "data").rglob("*") if file.is_file()]
    assert stored and not any(PASSWORD.encode() in file.read_bytes() for file in stored)
    cli(cluster, "registry", "logout", REGISTRY)
    assert "not logged in" in cli(cluster, "registry", "logout", REGISTRY, status=1)
    assert "cannot resolve" in deploy(cluster, tmp_path, "private", service, "--detach")
    cluster.remove("private")


def test_the_cleanup_removes_only_our_images_that_no_version_needs(cluster, tmp_path):
    node = cluster.nodes["b"]
    cli(cluster, "registry", "login", REGISTRY, "-u", "ann", "--password-stdin", stdin=PASSWORD)
    images = {}
    for stack, image in [("gone", "busybox:1"), ("kept", "web:1"), ("kept", "web:2")]:
        deploy(cluster, tmp_path, stack, {"image": f"{REGISTRY}/{image}"} | on("b"), "--detach")

        def new_image(stack=stack):
            names = node.host.docker("ps", "--no-trunc", "--filter", f"name={stack}-web", "--format", "{{.Image}}")
            return set(names.split()) - set(images.values())
        images[image] = wait_for(f"a container of {image}", new_image, PATIENCE_SEC).pop()
    unused, tagged = small_image("unused"), small_image("tagged")
    assert upload(node, *unused)["ready"] and upload(node, *tagged)["ready"]
    node.host.docker("tag", sent_name(tagged[0]), "mine:1")
    assert all(has_image(node, name) for name in (*images.values(), sent_name(unused[0])))
    cluster.remove("gone")
    restart_with(node, {"cleanup_threshold": "0%", "cleanup_min_age": "3s"})
    wait_for("the removal", lambda: not has_image(node, images["busybox:1"]) and not has_image(node, sent_name(unused[0])), PATIENCE_SEC)
    assert all(has_image(node, name) for name in (IMAGE, images["web:1"], images["web:2"], sent_name(tagged[0])))
    cluster.remove("kept")
    wait_for("the removal of the stack's history", lambda: not has_image(node, images["web:1"]), PATIENCE_SEC)
    restart_with(node, {"cleanup_threshold": "off"})
    cluster.wait_healthy()


def test_the_cleanup_removes_an_image_that_was_built_on_the_node_once_its_tag_has_moved(cluster, tmp_path):
    node = cluster.first
    (tmp_path / "Dockerfile").write_text(f"FROM {IMAGE}\nCOPY data /data\nENV A=b\n")
    built, steps = [], []
    for text in "old", "new":
        (tmp_path / "data").write_text(text)
        deploy(cluster, tmp_path, "swept", {"build": "."} | on("a"), "--detach", variables={"DOCKER_BUILDKIT": "0"})
        image, step = node.host.docker("image", "inspect", "--format", "{{.Id}} {{.Parent}}", "swept-web").split()
        built.append(image)
        steps.append(step)
    cluster.remove("swept")
    restart_with(node, {"cleanup_threshold": "0%", "cleanup_min_age": "1s"})
    try:
        wait_for("the removal", lambda: not has_image(node, built[0]) and not has_image(node, steps[0]), PATIENCE_SEC)
        assert all(has_image(node, name) for name in (IMAGE, "swept-web", built[1]))
    finally:
        restart_with(node, {"cleanup_threshold": "off"})
    cluster.wait_healthy()


def test_a_local_image_fails_over_to_a_node_that_copied_it_from_a_peer(cluster, tmp_path):
    build_variant(cluster.first, "local-only:1", "local")
    service = {"image": "local-only:1", "pull_policy": "never", "deploy": {"placement": {"constraints": ["node.name != b"]}}}
    deploy(cluster, tmp_path, "local", service, "--send-images", "--detach")
    if cluster.wait_running("local.web.1") != "a":
        cluster.first.post("/v1/instances/local.web.1/move", {"to": "a"})
        cluster.wait_running("local.web.1", on={"a"})
    name = cluster.first.host.docker("inspect", "--format", "{{.Config.Image}}", container_of(cluster, "local")[1])
    standby = cluster.nodes["c"]
    wait_for("the standby to copy the image", lambda: has_image(standby, name), PATIENCE_SEC)
    # On node a, the image has a second name, so a prune removes the cluster's name for it.
    for node in cluster.nodes.values():
        node.host.docker("image", "prune", "--all", "--force", "--filter", "label=variant")
    wait_for("the standby to copy the pruned image", lambda: has_image(standby, name), 45)
    cluster.first.power_off()
    try:
        cluster.wait_running("local.web.1", on={"c"}, at=standby)
        assert f"received image sha256:{name.split(':')[1]} from node" in standby.output()
    finally:
        cluster.first.power_on()


@pytest.mark.long
@pytest.mark.load
def test_memory_stays_bounded_with_an_image_of_one_gigabyte(cluster, tmp_path):
    def peak_mib(node):
        status = pathlib.Path(f"/proc/{node.daemon.pid}/status").read_text()
        assert "clouduler" in status
        return int(status.split("VmHWM:")[1].split()[0]) >> 10
    cluster.wait_healthy()
    with (tmp_path / "data").open("wb") as data:
        for _ in range(1024):
            data.write(os.urandom(1 << 20))
    (tmp_path / "Dockerfile").write_text(f"FROM {IMAGE}\nCOPY data /data\n")
    before = {name: peak_mib(node) for name, node in cluster.nodes.items()}
    try:
        assert "is on a, b" in deploy(cluster, tmp_path, "large", {"build": "."} | on("b"), "--detach")
    finally:
        after = {name: peak_mib(node) for name, node in cluster.nodes.items()}
        print(f"peak RSS in MiB: {before} before, {after} after")
        (tmp_path / "data").unlink()
    node, container = container_of(cluster, "large")
    assert node.host.docker("exec", container, "busybox", "stat", "-c", "%s", "/data") == str(1 << 30)
    assert all(after[name] - before[name] < 64 for name in after)
