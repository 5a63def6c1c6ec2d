"""Starts both servers with every kind of authentication, and sends requests to them."""

import http.client
import json
import secrets
import ssl
import time
from dataclasses import dataclass, field

from .. import servers
from ..combinations.audit import AuditLog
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
        flags = [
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

    def observe(self, server, request, kept=None):
        """The status, and as far as they apply: the user, what the back end received, and what was authorized and audited."""
        connection, audit_id = kept or self.connect(server, request.certificate), secrets.token_hex(8)
        headers = {"Content-Type": "application/json", "Audit-ID": audit_id, **request.headers}
        if request.token:
            headers["Authorization"] = f"Bearer {server.token if request.token is True else request.token}"
        try:
            connection.request(request.method, request.path, request.body.encode() or None, headers)
            response = connection.getresponse()
            is_watch = response.chunked and response.status == 200 and request.is_audited and request.method == "GET"
            body = b"" if is_watch else response.read()
        except (ssl.SSLError, ConnectionError):
            if kept or not request.certificate:
                raise
            # Go ends a handshake whose certificate it cannot parse.
            return {"code": 401}
        finally:
            if not kept:
                connection.close()
        seen = {"code": response.status}
        if b'"userInfo"' in body:
            seen["user"] = json.loads(body)["status"]["userInfo"]
        if body.startswith(b'{"received"'):
            seen.update(json.loads(body))
        if request.is_audited and response.getheader("Audit-ID"):
            first, *_, last = self.logs[server].events(audit_id)
            seen.update(verb=first["verb"], object=first.get("objectRef"), decision=last["annotations"].get("authorization.k8s.io/decision"))
            if request.body and response.status == 200:
                seen["audited"] = last.get("requestObject")
        return seen
