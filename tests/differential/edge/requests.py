"""Generates requests with unusual paths, headers, certificates, tokens and patches."""

import base64
import json

from . import pki
from .backend import API
from .setup import CART, CONFIG_MAPS, Request

WHO_AM_I = ("POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", "{}")
PARAMETERS = [
    "watch=1", "watch=false", "watch=1;a", "limit=many", "limit=", "labelSelector=!!", "fieldSelector=metadata.name%3Dmine",
    "fieldSelector=metadata.name=mine,metadata.name!=;", "fieldSelector=metadata.name=mine,metadata.name!=%zz", "fieldSelector=metadata.name=a/b",
    "fieldSelector=metadata.name=mine,metadata.name=a", "fieldSelector=metadata.name==mine", "fieldSelector=",
]
HEADERS = [
    ("X-Login", "root"), ("x-login", ""), ("X-Remote-User", "other"), ("X-Remote-Uid", "7"), ("X-Teams", "system:masters"),
    ("X-Remote-Group", "system:masters"), ("X-Detail-Scope", "all"), ("X-Remote-Extra-A%2fb", "c"), ("Impersonate-User", "oidc:tenant"),
    ("Impersonate-Group", "ops"), ("Connection", "X-Remote-Group, X-Remote-User"),
]
CLAIMS = ["email", "email_verified", "groups", "sub", "jti", "nonce", "at_hash", "aud", "exp", "iat", "nbf", "NBF", "_claim_names", "_claim_sources"]
VALUES = [None, "", "a", "cluster", True, False, "true", 1, 4e9, "4000000000", [], ["cluster", None], ["a", 1], {}, {"groups": "a"}]


def path(random, setup):
    prefix, resource = random.choice([("/api/v1", "configmaps"), (API, "carts")])
    parts = ["namespaces", "default", resource, "mine", "status", "more"][random.choice([0, 0, 0, 2]):random.choice([3, 3, 4, 4, 5, 6])]
    if random.random() < 0.2:
        parts[random.randrange(len(parts))] = random.choice(["", "", ".", "..", "status", "a%20b", "%zz", "%252F"])
    if random.random() < 0.2 and any(parts):
        parts.insert(0, random.choice(["watch", "proxy"]))
    text = "/".join([prefix, *parts]) + random.choice(["", "", "", "/", "//"])
    if "%" not in text:
        text = "/" + "".join(f"%{ord(letter):02X}" if random.random() < (0.1 if letter == "/" else 0.01) else letter for letter in text[1:])
    query = "&".join(["dryRun=All", *random.sample(PARAMETERS, random.randrange(3))])
    method = random.choice(["GET"] * 5 + ["HEAD", "DELETE", "OPTIONS"])
    return Request(method, f"{text}?{query}", token=random.choice([True, setup.tenant]), is_audited=True)


def headers(random, setup):
    credentials = random.choice([{"token": True}, {"token": setup.tenant}, {"certificate": setup.proxy}])
    return Request("GET", CART, headers=dict(random.sample(HEADERS, random.randrange(1, 4))), about=list(credentials), **credentials)


def subject(random, types):
    attributes = [(pki.COMMON_NAME, "jane"), (pki.ORGANIZATION, "system:masters"), (pki.ORGANIZATION, "ops"), (pki.USER_UID, "7")]
    chosen = [(pki.COMMON_NAME, "joe"), *random.choices(attributes, k=random.randrange(4))]
    return [(oid, random.choice(types), text) for oid, text in chosen]


def certificate(random, setup):
    attributes = subject(random, [pki.UTF8, pki.PRINTABLE, pki.T61, pki.IA5, pki.BMP] * 2 + [pki.UNIVERSAL])
    issuer = random.choice([setup.users] * 4 + [setup.front, setup.expired, setup.intermediate])
    chain = issuer.issue(pki.name(*attributes), setup.leaf)
    if issuer is setup.intermediate:
        chain += issuer.authority(setup.users, random.choice([pki.DAY_S, -60]))
    return Request(*WHO_AM_I, certificate=setup.leaf.save(chain), about=(issuer.label, attributes))


def signing_request(random, setup):
    attributes = subject(random, [pki.UTF8, pki.PRINTABLE, pki.T61, pki.IA5, pki.BMP])
    encoded = base64.b64encode(setup.leaf.signing_request(pki.name(*attributes)).encode()).decode()
    body = {"metadata": {"name": "a"}, "spec": {"usages": ["client auth"], "signerName": "kubernetes.io/kube-apiserver-client", "request": encoded}}
    return Request("POST", "/apis/certificates.k8s.io/v1/certificatesigningrequests?dryRun=All", json.dumps(body), token=True, about=attributes)


def token(random, setup):
    changed = {random.choice(CLAIMS): random.choice(VALUES)}
    return Request(*WHO_AM_I, token=setup.users.token({**setup.claims(), **changed}), about=changed)


def patch(random, _setup):
    data = {"note": "".join(random.choices("a \x7f\x85\u2028\ufeff\U0001f600#:", k=3))}
    kind, body = random.choice([("merge", {"data": data}), ("strategic-merge", {"data": data}), ("json", [{"op": "add", "path": "/data", "value": data}])])
    text = json.dumps(body, ensure_ascii=random.random() < 0.5)
    return Request("PATCH", f"{CONFIG_MAPS}/mine?dryRun=All", text, {"Content-Type": f"application/{kind}-patch+json"}, token=True, is_audited=True)


def large_head(random, setup):
    count = random.choice([101, 300, 900])
    if random.random() < 0.5:
        return Request(*WHO_AM_I, token=setup.users.token({**setup.claims(), "groups": [f"{number:070}" for number in range(count)]}), about=count)
    return Request(*WHO_AM_I, {"Impersonate-User": "joe", **{f"Impersonate-Extra-{number}": "a" for number in range(count)}}, token=True)


def precondition(random, _setup):
    named = random.sample([("uid", "another"), ("uid", ""), ("resourceVersion", "1"), ("resourceVersion", "")], random.randrange(3))
    if random.random() < 0.5:
        query = "".join(f"&{name}={value}" for name, value in named)
        return Request("DELETE", f"{CONFIG_MAPS}/mine?dryRun=All{query}", random.choice(["", "", '{"dryRun":["All"]}']), token=True)
    collection = random.choice([CONFIG_MAPS, "/api/v1/namespaces/default/limitranges", "/apis/coordination.k8s.io/v1/namespaces/default/leases"])
    return Request("PUT", f"{collection}/absent?dryRun=All", json.dumps({"metadata": {"name": "absent", **dict(named)}}), token=True)


def typed_patch(random, _setup):
    body = random.choice([{"kind": "Secret"}, {"kind": "Nothing"}, {"apiVersion": "apps/v1"}, {"kind": None}, {"kind": 1}])
    return Request("PATCH", f"{CONFIG_MAPS}/mine?dryRun=All", json.dumps(body), {"Content-Type": "application/strategic-merge-patch+json"}, token=True)


GENERATORS = [path] * 6 + [headers, certificate, signing_request, token, token, patch, large_head, precondition, typed_patch]


def generate(random, setup, number):
    request = GENERATORS[number % len(GENERATORS)](random, setup)
    # HTTP/2 has no Connection header, and curl sends no head above 64 KiB with it.
    if "Connection" not in request.headers and len(str(request.token)) < 60_000:
        request.transport = random.choice(["http1", "http1", "http2", "websocket" if request.method == "GET" else "http1"])
    return request
