"""Keys, certificates and ID tokens. DER is written here, because `openssl` refuses most unusual subjects."""

import base64
import json
import os
import secrets
import subprocess
import time

COMMON_NAME, ORGANIZATION, USER_UID = (bytes.fromhex(oid) for oid in ("550403", "55040a", "2b0601040183c25302"))
UTF8, PRINTABLE, T61, IA5, UNIVERSAL, BMP = 12, 19, 20, 22, 28, 30
ENCODINGS = {UNIVERSAL: "utf-32-be", BMP: "utf-16-be"}
SEQUENCE, SET, OID = 0x30, 0x31, 6
SHA256_WITH_RSA = bytes.fromhex("300d06092a864886f70d01010b0500")
# Extensions: a CA, and the address 127.0.0.1.
IS_AUTHORITY, LOOPBACK = bytes.fromhex("300f0603551d130101ff040530030101ff"), bytes.fromhex("300f0603551d110408300687047f000001")
DAY_S = 86400


def openssl(*arguments, data=None):
    return subprocess.run(["openssl", *arguments], input=data, capture_output=True, check=True).stdout


def der(tag, *parts):
    content = b"".join(parts)
    length = len(content).to_bytes(1 + (len(content) > 0xFF))
    return bytes([tag]) + (bytes([0x80 + len(length)]) if len(content) > 0x7F else b"") + length + content


def name(*attributes):
    """A subject from triples of an OID, a string type and a text."""
    pairs = (der(SEQUENCE, der(OID, oid), der(tag, text.encode(ENCODINGS.get(tag, "utf-8")))) for oid, tag, text in attributes)
    return der(SEQUENCE, *(der(SET, pair) for pair in pairs))


def named(text):
    return name((COMMON_NAME, UTF8, text))


def url_base64(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Key:
    """An RSA key, and the files that are made with it."""

    def __init__(self, directory, label):
        self.directory, self.label, self.path = directory, label, os.path.join(directory, f"{label}.key")
        openssl("genrsa", "-out", self.path, "2048")
        self.public = openssl("rsa", "-in", self.path, "-pubout", "-outform", "DER")

    def sign(self, data):
        return openssl("dgst", "-sha256", "-sign", self.path, data=data)

    def signed_pem(self, kind, *fields):
        content = der(SEQUENCE, *fields)
        text = base64.encodebytes(der(SEQUENCE, content, SHA256_WITH_RSA, der(3, b"\0", self.sign(content)))).decode()
        return f"-----BEGIN {kind}-----\n{text}-----END {kind}-----\n"

    def issue(self, subject, key, extension=LOOPBACK, lifetime_s=DAY_S):
        times = (time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + offset)).encode() for offset in (-DAY_S, lifetime_s))
        return self.signed_pem(
            "CERTIFICATE", der(0xA0, der(2, b"\2")), der(2, b"\1" + secrets.token_bytes(8)), SHA256_WITH_RSA, named(self.label),
            der(SEQUENCE, *(der(0x17, one) for one in times)), subject, key.public, der(0xA3, der(SEQUENCE, extension)),
        )

    def authority(self, issuer=None, lifetime_s=DAY_S):
        return (issuer or self).issue(named(self.label), self, IS_AUTHORITY, lifetime_s)

    def signing_request(self, subject):
        return self.signed_pem("CERTIFICATE REQUEST", der(2, b"\0"), subject, self.public, der(0xA0))

    def save(self, text):
        path = os.path.join(self.directory, f"{secrets.token_hex(8)}.pem")
        with open(path, "w") as file:
            file.write(text)
        return path

    def jwk(self):
        modulus = bytes.fromhex(openssl("rsa", "-in", self.path, "-noout", "-modulus").decode().partition("=")[2])
        return {"kty": "RSA", "kid": self.label, "alg": "RS256", "e": "AQAB", "n": url_base64(modulus)}

    def token(self, claims):
        text = ".".join(url_base64(json.dumps(part).encode()) for part in ({"alg": "RS256", "kid": self.label}, claims))
        return f"{text}.{url_base64(self.sign(text.encode()))}"
