"""An application that signs JWTs. It uses the openssl program, so it shares no code with the node's JWT library."""
import base64
import http.server
import json
import ssl
import subprocess
import tempfile
import threading
import time

ISSUER, AUDIENCE = "https://chat.example", "clouduler"
CURVES = {"ES256": ("P-256", 32), "ES384": ("P-384", 48), "ES512": ("P-521", 66)}


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def openssl(*words, input=None):
    return subprocess.run(["openssl", *map(str, words)], input=input, capture_output=True, check=True).stdout


def unsigned(header, claims):
    return ".".join(base64url(json.dumps(part).encode()) for part in (header, claims))


def claims_with(*listed, lifetime_sec=600, **changes):
    """A claim that is set to None is left out."""
    claims = {"iss": ISSUER, "aud": AUDIENCE, "sub": "ann", "exp": time.time() + lifetime_sec, "grants": listed} | changes
    return {name: value for name, value in claims.items() if value is not None}


class SigningKey:
    def __init__(self, folder, name, algorithm="ES256", rsa_bits=2048):
        self.name, self.algorithm = name, algorithm
        self.private, self.public = folder / f"{name}.key", folder / f"{name}.pem"
        if algorithm == "EdDSA":
            openssl("genpkey", "-algorithm", "ED25519", "-out", self.private)
        elif algorithm in CURVES:
            openssl("genpkey", "-algorithm", "EC", "-pkeyopt", f"ec_paramgen_curve:{CURVES[algorithm][0]}", "-out", self.private)
        else:
            openssl("genpkey", "-algorithm", "RSA", "-pkeyopt", f"rsa_keygen_bits:{rsa_bits}", "-out", self.private)
        openssl("pkey", "-in", self.private, "-pubout", "-out", self.public)

    def sign(self, *listed, **changes):
        text = unsigned({"alg": self.algorithm, "typ": "JWT", "kid": self.name}, claims_with(*listed, **changes))
        if self.algorithm == "EdDSA":
            with tempfile.NamedTemporaryFile("w") as file:  # The program must know the size of the message.
                file.write(text)
                file.flush()
                return f"{text}.{base64url(openssl('pkeyutl', '-sign', '-rawin', '-inkey', self.private, '-in', file.name))}"
        padding = ["-sigopt", "rsa_padding_mode:pss", "-sigopt", "rsa_pss_saltlen:digest"] if self.algorithm[0] == "P" else []
        signature = openssl("dgst", f"-sha{self.algorithm[2:]}", "-sign", self.private, *padding, input=text.encode())
        if self.algorithm in CURVES:  # A JWT has the two numbers of the DER sequence, padded to the size of the curve.
            lines = openssl("asn1parse", "-inform", "DER", input=signature).decode().splitlines()[1:]
            signature = b"".join(int(line.rpartition(":")[2], 16).to_bytes(CURVES[self.algorithm][1], "big") for line in lines)
        return f"{text}.{base64url(signature)}"

    def jwk(self):
        if self.algorithm == "EdDSA":
            point = openssl("pkey", "-in", self.private, "-pubout", "-outform", "DER")[-32:]
            return {"kid": self.name, "kty": "OKP", "crv": "Ed25519", "x": base64url(point)}
        if self.algorithm in CURVES:
            curve, size = CURVES[self.algorithm]
            point = openssl("pkey", "-in", self.private, "-pubout", "-outform", "DER")[-2 * size:]
            return {"kid": self.name, "kty": "EC", "crv": curve, "x": base64url(point[:size]), "y": base64url(point[size:])}
        modulus = openssl("rsa", "-in", self.private, "-noout", "-modulus").decode().strip().partition("=")[2]
        return {"kid": self.name, "kty": "RSA", "use": "sig", "n": base64url(bytes.fromhex(modulus)), "e": "AQAB"}


def write_issuers(folder, **settings):
    path = folder / "issuers.json"
    path.write_text(json.dumps({"issuers": [{"issuer": ISSUER, "audience": AUDIENCE, "prefixes": ["chat"]} | settings]}))
    return path


class JwksServer(http.server.ThreadingHTTPServer):
    """Serves `keys` over HTTPS on loopback, or status 500 while `keys` is None."""

    def __init__(self, certificate, key):
        super().__init__(("127.0.0.1", 0), JwksHandler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"https://127.0.0.1:{self.server_port}/jwks.json"
        self.keys, self.fetches, self.delay_sec = None, 0, 0
        threading.Thread(target=self.serve_forever, daemon=True).start()


class JwksHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        keys = self.server.keys
        time.sleep(self.server.delay_sec)
        body = json.dumps({"keys": keys}).encode()
        self.send_response(500 if keys is None else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)
        self.server.fetches += 1

    def log_message(self, *_):
        pass
