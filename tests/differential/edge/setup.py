"""Starts both servers with every kind of authentication, and sends requests to them."""

import base64
import http.client
import json
import os
import secrets
import ssl
import time
from dataclasses import dataclass, field

from .. import servers
from ..combinations.audit import AuditLog
from . import transports
from .backend import API, GROUP, Backend
from .pki import DAY_S, Key, named

POLICY = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Request", "users": ["admin", "oidc:tenant"]}]}
RBAC = "/apis/rbac.authorization.k8s.io/v1"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
CART = f"{API}/namespaces/default/carts/mine"


@dataclass
class Request:
    method: str
    path: str
    body: str = ""
    headers: dict = field(default_factory=dict)
    # A token, or True for the administrator's.
    token: str | bool = field(default=False, repr=False)
    certificate: str | None = None
    is_audited: bool = False
    transport: str = "http1"
    # What the credentials were made of.
    about: object = None


def until(what, holds):
    deadline = time.monotonic() + servers.REQUEST_TIMEOUT_S
    while not holds():
        if time.monotonic() > deadline:
            raise SystemExit(f"timed out waiting until {what}")
        time.sleep(0.2)


class Setup:
    def __init__(self, stack, directory, options):
        labels = ("leaf", "users", "front", "expired", "removed", "intermediate")
        self.leaf, self.users, self.front, self.expired, self.removed, self.intermediate = (Key(directory, label) for label in labels)
        self.proxy = self.leaf.save(self.front.issue(named("proxy"), self.leaf))
        self.backend = Backend(stack, self.proxy, self.leaf.path)
        self.backend.keys = [self.users.jwk()]
        self.client_authorities = self.leaf.save(self.users.authority() + self.expired.authority(lifetime_s=-60) + self.removed.authority())
        front_authority = self.leaf.save(self.front.authority())
        self.token_file, self.client_certificate = self.leaf.save("first"), self.leaf.save(self.front.issue(named("first"), self.leaf))
        self.backend.trust(front_authority)
        # The webhooks' kubeconfig names no CA, so the servers have to find it here.
        os.environ["SSL_CERT_DIR"] = os.path.join(directory, "system")
        os.mkdir(os.environ["SSL_CERT_DIR"])
        os.link(front_authority, os.path.join(os.environ["SSL_CERT_DIR"], "front.pem"))
        kubeconfig = self.leaf.save(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "a", "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
            "clusters": [{"name": "a", "cluster": {"server": f"{self.backend.url}/review"}}],
            "users": [{"name": "a", "user": {"token": "unused", "tokenFile": self.token_file, "client-certificate": self.client_certificate, "client-key": self.leaf.path}}],
        }))
        flags = [
            f"--authentication-token-webhook-config-file={kubeconfig}", "--authentication-token-webhook-version=v1",
            f"--authorization-webhook-config-file={kubeconfig}", "--authorization-webhook-version=v1", "--authorization-mode=Webhook",
            f"--client-ca-file={self.client_authorities}", f"--requestheader-client-ca-file={front_authority}",
            f"--proxy-client-cert-file={self.proxy}", f"--proxy-client-key-file={self.leaf.path}", "--requestheader-allowed-names=proxy",
            "--requestheader-username-headers=X-Login,X-Remote-User", "--requestheader-group-headers=X-Teams,X-Remote-Group",
            "--requestheader-uid-headers=X-Remote-Uid", "--requestheader-extra-headers-prefix=X-Detail-,X-Remote-Extra-",
            f"--oidc-issuer-url={self.backend.url}", f"--oidc-ca-file={front_authority}", "--oidc-client-id=cluster",
            "--oidc-username-claim=email", "--oidc-username-prefix=oidc:", "--oidc-groups-claim=groups", "--oidc-groups-prefix=oidc:",
        ]
        logs = [AuditLog(stack, directory, name, POLICY) for name in ("reference", "ours")]
        release = f"--emulated-version=1.{servers.minor_of(options.kube_apiserver)}"
        self.servers = [
            servers.start_reference(stack, directory, options.kube_apiserver, [*flags, *logs[0].flags]),
            servers.start_mainstay(stack, directory, options.mainstay, [*flags, *logs[1].flags, release, "--cores=2"]),
        ]
        self.logs = dict(zip(self.servers, logs))
        self.tenant = self.users.token(self.claims())
        for server in self.servers:
            self.configure(server)

    def claims(self):
        return {"iss": self.backend.url, "aud": "cluster", "exp": int(time.time()) + DAY_S, "sub": secrets.token_hex(4), "email": "tenant"}

    def configure(self, server):
        service = {"namespace": "default", "name": "shop", "port": self.backend.server_port}
        rules = [
            {"apiGroups": ["", GROUP], "resources": ["configmaps", "carts"], "verbs": ["get"]},
            {"apiGroups": ["", GROUP], "resources": ["configmaps", "carts"], "verbs": ["list", "delete"], "resourceNames": ["mine"]},
        ]
        for path, name, fields in [
            (CONFIG_MAPS, "mine", {}),
            (f"{RBAC}/namespaces/default/roles", "own", {"rules": rules}),
            (f"{RBAC}/namespaces/default/rolebindings", "own", {"roleRef": {"kind": "Role", "name": "own"}, "subjects": [{"kind": "User", "name": "oidc:tenant"}]}),
            ("/api/v1/namespaces/default/services", "shop", {"spec": {"type": "ExternalName", "externalName": "127.0.0.1"}}),
            ("/apis/apiregistration.k8s.io/v1/apiservices", f"v1.{GROUP}", {"spec": {
                "group": GROUP, "version": "v1", "insecureSkipTLSVerify": True, "groupPriorityMinimum": 1, "versionPriority": 1, "service": service,
            }}),
            ("/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", "scripted", {"webhooks": [{
                "name": "scripted.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30,
                "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "resources": ["secrets"], "operations": ["CREATE"]}],
                "clientConfig": {"url": f"{self.backend.url}/review", "caBundle": base64.b64encode(self.front.authority().encode()).decode()},
            }]}),
        ]:
            until(f"{server.name} creates {name}", lambda: server.call("POST", path, {"metadata": {"name": name}, **fields}).code == 201)
        until(f"{server.name} forwards requests", lambda: self.observe(server, Request("GET", CART, token=self.tenant))["code"] == 200)

    def connect(self, server, certificate=None):
        # Both servers are this test's own children, with self-signed certificates.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        if certificate:
            context.load_cert_chain(certificate, self.leaf.path)
        return http.client.HTTPSConnection("127.0.0.1", server.port, context=context, timeout=servers.REQUEST_TIMEOUT_S)

    def send(self, server, request, audit_id="none", **options):
        headers = {"Content-Type": "application/json", "Audit-ID": audit_id, **request.headers}
        if request.token:
            headers["Authorization"] = f"Bearer {server.token if request.token is True else request.token}"
        return getattr(transports, request.transport)(self, server, request, headers, **options)

    def observe(self, server, request, **options):
        """The status, and as far as they apply: the user, what the back end received, and what was authorized and audited."""
        audit_id = secrets.token_hex(8)
        try:
            with self.send(server, request, audit_id, **options) as (code, headers, stream):
                is_watch = "Content-Length" not in headers and code in (101, 200) and request.is_audited and request.method == "GET"
                body = b"" if is_watch else stream.read()
        except (ssl.SSLError, ConnectionError):
            # Go ends a handshake whose certificate it cannot parse, and resets a malformed HTTP/2 request.
            if options or not (request.certificate or request.transport == "http2"):
                raise
            return {"code": 401 if request.certificate else 400}
        seen = {"code": code}
        if b'"userInfo"' in body:
            seen["user"] = json.loads(body)["status"]["userInfo"]
        if body.startswith(b'{"received"'):
            seen.update(json.loads(body))
        # kube-apiserver's WebSocket handshake omits that header.
        if request.is_audited and ("Audit-ID" in headers or code == 101):
            first, *_, last = self.logs[server].events(audit_id)
            seen.update(verb=first["verb"], object=first.get("objectRef"), decision=last["annotations"].get("authorization.k8s.io/decision"))
            if request.body and code == 200:
                seen["audited"] = last.get("requestObject")
        return seen
