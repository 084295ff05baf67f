"""Signatures and certificates from an implementation that shares no code with Skep."""

import base64
import json
import subprocess


def openssl(*arguments, data=b""):
    return subprocess.run(
        ["openssl", *arguments], input=data, capture_output=True, check=True
    ).stdout


def hmac(key, text, algorithm="sha256"):
    return openssl("dgst", f"-{algorithm}", "-hmac", key, "-binary", data=text.encode())


def certificate(folder, name, issuer=None):
    """Writes NAME.pem and NAME.key: a CA, or with an issuer a certificate for localhost."""
    line = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    line += ["-subj", f"/CN={name}", "-days", "2"]
    if issuer:
        line += ["-CA", folder / f"{issuer}.pem", "-CAkey", folder / f"{issuer}.key"]
        line += ["-addext", "subjectAltName=DNS:localhost", "-addext", "basicConstraints=CA:FALSE"]
    openssl(*line, "-keyout", folder / f"{name}.key", "-out", folder / f"{name}.pem")


def base64url(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class TokenSigner:
    def __init__(self, folder):
        self.key = folder / "jwt.key"
        openssl("genrsa", "-out", self.key, "2048")

    def key_set(self):
        modulus = openssl("rsa", "-in", self.key, "-noout", "-modulus").decode().split("=")[1]
        key = {"kty": "RSA", "kid": "one", "n": base64url(bytes.fromhex(modulus)), "e": "AQAB"}
        return {"keys": [key]}

    def sign(self, claims):
        parts = [{"alg": "RS256", "kid": "one"}, claims]
        text = ".".join(base64url(json.dumps(it).encode()) for it in parts)
        signature = openssl("dgst", "-sha256", "-sign", self.key, data=text.encode())
        return f"{text}.{base64url(signature)}"
