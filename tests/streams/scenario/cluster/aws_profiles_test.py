"""The shared AWS files select the same key, token, region and endpoint as they do in botocore. All endpoints are loopback mocks."""
import os
import subprocess

import botocore.exceptions
import botocore.session
import pytest

from conftest import BINARY, free_port
from s3_credentials import CredentialService, authorization_of, s3_error
from s3_faulty_proxy import FaultyProxy

KEYS = "aws_access_key_id = PROFILE\naws_secret_access_key = s\n"
NAMED = {"AWS_PROFILE": "p"}
# The file in ~/.aws, its content, and the environment.
VARIANTS = {
    "plain": ("credentials", "[p]\n" + KEYS, NAMED),
    "upper case": ("credentials", "[p]\n" + KEYS.upper(), NAMED),
    "indented": ("credentials", "[p]\n" + KEYS.replace("aws_", " \taws_"), NAMED),
    "colons": ("credentials", "[p]\n" + KEYS.replace(" =", ":"), NAMED),
    "CRLF and comments": ("credentials", ("; a\n[p] # b\n\n  # c\n" + KEYS).replace("\n", "\r\n"), NAMED),
    "inherited": ("credentials", f"[p]\n[DEFAULT]\n{KEYS}", NAMED),
    "security token": ("credentials", f"[p]\n{KEYS}aws_security_token = t==\n", NAMED),
    "region beside the keys": ("credentials", f"[p]\n{KEYS}region = eu-west-3", NAMED),
    "quoted name": ("config", '[profile  "my p"]\n' + KEYS, {"AWS_PROFILE": "my p"}),
    "nested keys": ("config", f"[default]\n{KEYS}s3 =\n  aws_access_key_id = NESTED\n", {}),
    "continued command": ("config", "[default]\ncredential_process = echo\n"
                          """  '{"Version": 1, "AccessKeyId": "PROFILE", "SecretAccessKey": "s"}'\n""", {}),
    "default profile variable": ("credentials", "[p]\n" + KEYS, {"AWS_DEFAULT_PROFILE": "p"}),
    "tilde": ("other", "[default]\n" + KEYS, {"AWS_SHARED_CREDENTIALS_FILE": "~/.aws/other"}),
    "variables": ("other", "[default]\n" + KEYS, {"AWS_CONFIG_FILE": "$HOME/.aws/${PART}er", "PART": "oth"}),
}


@pytest.fixture
def s3(tmp_path, monkeypatch):
    """Records and refuses each request. The machine's role is available, so a missed profile shows as another key."""
    with CredentialService() as role, FaultyProxy(free_port(), 0) as mock:
        def record(request):
            key, scope, _, _ = authorization_of(request)
            mock.seen.add((key, scope.split("/")[1], request.headers["x-amz-security-token"]))
            return s3_error(403, "AccessDenied")
        mock.seen, mock.intercept, mock.url = set(), record, f"http://127.0.0.1:{mock.server_port}"
        (tmp_path / ".aws").mkdir()
        monkeypatch.delenv("AWS_CONFIG_FILE")
        monkeypatch.delenv("AWS_SHARED_CREDENTIALS_FILE")
        monkeypatch.setenv("HOME", str(tmp_path))
        monkeypatch.setenv("AWS_ENDPOINT_URL", mock.url)
        monkeypatch.setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", f"{role.url}/container")
        monkeypatch.setenv("AWS_CONTAINER_AUTHORIZATION_TOKEN", role.identity_token)
        yield mock


def list_backups():
    return subprocess.run([BINARY, "admin", "backups", "--from", "s3://bucket"], env=os.environ, capture_output=True, text=True,
                          timeout=90).stderr


def assert_signs_like_botocore(s3):
    with pytest.raises(botocore.exceptions.ClientError, match="AccessDenied"):
        botocore.session.Session().create_client("s3").list_objects_v2(Bucket="bucket")
    expected, s3.seen = s3.seen, set()
    assert [key for key, _, _ in expected] == ["PROFILE"]
    printed = list_backups()
    assert s3.seen == expected, printed


@pytest.mark.parametrize("variant", VARIANTS)
def test_a_profile_is_read_as_in_botocore(s3, tmp_path, monkeypatch, variant):
    file, text, env = VARIANTS[variant]
    (tmp_path / ".aws" / file).write_text(text)
    for name, value in env.items():
        monkeypatch.setenv(name, value)
    assert_signs_like_botocore(s3)


def test_a_services_section_sets_the_endpoint(s3, tmp_path, monkeypatch):
    monkeypatch.delenv("AWS_ENDPOINT_URL")
    profile = f"[default]\n{KEYS}endpoint_url = http://127.0.0.1:{free_port()}\nservices = local\n"
    (tmp_path / ".aws/config").write_text(profile)
    assert "has no section [services local]" in list_backups()
    (tmp_path / ".aws/config").write_text(f"{profile}[services local]\ns3 =\n  endpoint_url = {s3.url}\n")
    assert_signs_like_botocore(s3)


@pytest.mark.parametrize(("text", "line"), [(KEYS, 1), ("[default]\naws_secret_access_key hidden\n", 2)])
def test_a_malformed_file_does_not_select_the_machines_role(s3, tmp_path, text, line):
    (tmp_path / ".aws/credentials").write_text(text)
    printed = list_backups()
    assert f".aws/credentials:{line} is neither" in printed and "hidden" not in printed
    assert not s3.seen
