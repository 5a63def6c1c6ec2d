"""One HTTPS server on loopback: an OpenID Connect provider, an aggregated API server that returns what it received, and webhooks that follow scripts."""

import http.server
import json
import re
import socket
import ssl
import struct
import threading
import urllib.parse
from dataclasses import dataclass, field

GROUP = "shop.example.com"
API = f"/apis/{GROUP}/v1"
IDENTITY_PREFIXES = ("x-remote-", "x-login", "x-teams", "x-detail-", "impersonate-", "authorization")


@dataclass
class Step:
    """One response of a webhook."""

    code: int = 200
    headers: dict = field(default_factory=dict)
    # The reason of a Status, to send in place of the verdict.
    reason: str | None = None
    # How the response ends: by its "length", "chunked", by a "close" without close_notify, or by a "reset" before it begins.
    end: str = "length"


def verdict(review, is_allowed):
    if review["kind"] == "AdmissionReview":
        return {**review, "response": {"uid": review["request"]["uid"], "allowed": is_allowed}}
    return {**review, "status": {"allowed": is_allowed, "authenticated": is_allowed, "user": {"username": "reviewed"}}}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        path = self.path.partition("?")[0]
        document = {
            "/.well-known/openid-configuration": {"issuer": self.server.url, "jwks_uri": f"{self.server.url}/keys"},
            "/keys": {"keys": self.server.keys},
            API: {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": f"{GROUP}/v1", "resources": []},
        }.get(path)
        if not document and path.startswith(API):
            names = (name.lower() for name in self.headers)
            identity = {name: self.headers.get_all(name) for name in names if name.startswith(IDENTITY_PREFIXES)}
            document = {"received": {"path": urllib.parse.unquote(path), "identity": identity}}
        body = json.dumps(document).encode()
        self.send_response(200 if document else 404)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_HEAD = do_DELETE = do_OPTIONS = do_GET

    def do_POST(self):
        """Allows a review that names a script, after the script's steps. Has no opinion on others."""
        text = self.rfile.read(int(self.headers["Content-Length"])).decode()
        name = re.search("script-[0-9a-f]{16}", text)
        steps, calls = self.server.scripts[name[0]] if name else ([], [])
        subject = (self.connection.getpeercert() or {}).get("subject")
        calls.append({"path": self.path.partition("?")[0], "token": self.headers["Authorization"], "certificate": subject and subject[0][0][1]})
        step = steps.pop(0) if steps else Step()
        if step.end == "reset":
            self.close_connection = True
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            return socket.close(self.connection.detach())
        status = {"apiVersion": "v1", "kind": "Status", "status": "Failure", "code": step.code, "reason": step.reason}
        body = json.dumps(verdict(json.loads(text), bool(name)) if step.reason is None else status).encode()
        framing = {"length": {"Content-Length": len(body)}, "chunked": {"Transfer-Encoding": "chunked"}, "close": {"Connection": "close"}}
        self.send_response(step.code)
        for header in {"Content-Type": "application/json", **framing[step.end], **step.headers}.items():
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(b"%x\r\n%s\r\n0\r\n\r\n" % (len(body), body) if step.end == "chunked" else body)

    def log_message(self, *_):
        pass


class Backend(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, stack, certificate, key):
        super().__init__(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url, self.keys = f"https://127.0.0.1:{self.server_port}", []
        # By name: the steps that are left, and the calls so far.
        self.scripts = {}
        threading.Thread(target=self.serve_forever, daemon=True).start()
        stack.callback(self.shutdown)

    def trust(self, authority):
        self.socket.context.load_verify_locations(authority)
        self.socket.context.verify_mode = ssl.CERT_OPTIONAL

    def handle_error(self, *_):
        """A server that is stopped resets its connections. Any other failure shows in its response."""
