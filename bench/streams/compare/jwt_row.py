"""The row that compares appends with JWTs and appends with a stored access token."""
import base64
import dataclasses
import json
import statistics
import subprocess
import time
from argparse import Namespace
from pathlib import Path

import process_usage
from append_rows import SHAPES
from figures import CPU_US, Figure, Sample
from servers import Clouduler, fresh, request
from wrk_load import post

REQUIRED_RATIO = 0.9
SHAPE = SHAPES["append-64"]


def openssl(*words: str | Path, data: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *words], input=data, capture_output=True, check=True).stdout


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def sign(key: Path, stream: str) -> str:
    """Uses RS256, whose JWTs are longer than those of ES256."""
    claims = {"iss": "https://chat.example", "aud": "clouduler", "sub": f"user-of-{stream}",
              "exp": int(time.time()) + 86400, "grants": [f"manage={stream}"]}
    text = ".".join(base64url(json.dumps(part).encode()) for part in ({"alg": "RS256", "typ": "JWT"}, claims))
    return f"{text}.{base64url(openssl('dgst', '-sha256', '-sign', key, data=text.encode()))}"


def measure(directory: Path, jwts: tuple[str, ...], seconds: int) -> Sample:
    """Without JWTs, the appends use the node's bootstrap token."""
    token_file = directory / "admin.token"
    flags = ["--require-token", "--bootstrap-token-file", str(token_file), "--jwt-issuers", str(directory / "issuers.json")]
    with fresh(Clouduler, directory, *flags) as server:
        token = token_file.read_text().strip()
        headers = {"Content-Type": SHAPE.load.content_type, "Authorization": f"Bearer {token}"}
        for index in range(SHAPE.load.streams):
            request(server.port, "PUT", f"{server.prefix}/s{index}", headers=headers)  # type: ignore[no-untyped-call]
        cpu = process_usage.cpu_seconds(server.pid)
        outcome = post(server, "s", dataclasses.replace(SHAPE.load, credentials=jwts or (token,)), seconds)
        cpu = process_usage.cpu_seconds(server.pid) - cpu
    if outcome.refused:
        raise SystemExit(f"the node refused {outcome.refused} appends")
    return Sample(outcome.rate, None, outcome.latency | {CPU_US: cpu / outcome.appends * 1e6})


def jwt_appends(options: Namespace) -> list[Figure]:
    key = options.dir / "private.pem"
    openssl("genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048", "-out", key)
    openssl("pkey", "-in", key, "-pubout", "-out", options.dir / "public.pem")
    issuer = {"issuer": "https://chat.example", "audience": "clouduler", "prefixes": ["s"], "public_keys": ["public.pem"]}
    (options.dir / "issuers.json").write_text(json.dumps({"issuers": [issuer]}))
    jwts = tuple(sign(key, f"s{index}") for index in range(SHAPE.load.streams))
    with_jwts, with_token = [], []
    for _ in range(options.rounds):
        with_jwts.append(measure(options.dir, jwts, options.seconds))
        with_token.append(measure(options.dir, (), options.seconds))
    ratios = [first.rate / second.rate for first, second in zip(with_jwts, with_token, strict=True)]
    return [Figure("jwt", f"{SHAPE.title}, by credential", "appends/s", str(REQUIRED_RATIO),
                   statistics.median(ratios) >= REQUIRED_RATIO, {"a JWT per stream": with_jwts, "stored token": with_token}, ratios)]
