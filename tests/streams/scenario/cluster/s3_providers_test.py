"""Where Backblaze B2 and Cloudflare R2 differ from Amazon S3, imitated by a proxy. docs/how-to/streams-storage.md"""
import pytest

from cluster import create
from online_backup_test import run, running_backups
from s3_credentials import s3_error, sign_without
from s3_credentials_test import front, s3  # noqa: F401
from s3_server import ENV


def test_a_batch_deletion_has_one_checksum(new_node, front):
    checksums = []

    def intercept(request):
        if "?delete" in request.path:
            checksums.append([name.lower() for name in request.headers if name.lower().startswith(("content-md5", "x-amz-checksum"))])

    front.intercept = intercept
    node = new_node(env=ENV, storage=front.url).start()
    assert checksums == [["content-md5"]]
    assert "failed a test of DeleteObjects" not in node.output()


@pytest.mark.parametrize(("behavior", "reason"), [("rejects", "does not implement conditional writes"), ("ignores", "conditional write")])
def test_a_backup_to_a_store_without_conditional_writes_is_refused_at_the_start(node, s3, front, behavior, reason):
    def intercept(request):
        if request.command != "PUT" or "if-none-match" not in request.headers:
            return None
        return s3_error(501, "NotImplemented") if behavior == "rejects" else sign_without(request, "if-none-match")

    front.intercept = intercept
    assert create(node, "a") == 201
    assert reason in run("admin", "backup", "--admin-endpoint", node.admin_url, "--to", front.url, status=2).stderr
    assert s3.keys("records") == [] and not running_backups(node)
