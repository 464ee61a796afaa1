"""Certificates that vouch for themselves, for servers on this machine."""
import subprocess


def make_certificate(dir, names="DNS:localhost,IP:127.0.0.1"):
    """Writes cert.pem and key.pem there, one after the other, as those do who renew certificates; returns their paths."""
    certificate, key = dir / "cert.pem", dir / "key.pem"
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
         "-subj", "/CN=test", "-addext", f"subjectAltName={names}", "-keyout", str(key), "-out", str(certificate)],
        check=True, capture_output=True)
    return certificate, key
