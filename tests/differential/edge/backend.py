"""One HTTPS server on loopback: an OpenID Connect provider, and an aggregated API server that returns what it received."""

import http.server
import json
import ssl
import threading
import urllib.parse

GROUP = "shop.example.com"
API = f"/apis/{GROUP}/v1"
IDENTITY_PREFIXES = ("x-remote-", "x-login", "x-teams", "x-detail-", "impersonate-", "authorization")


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

    def log_message(self, *_):
        pass


class Backend(http.server.ThreadingHTTPServer):
    def __init__(self, stack, certificate, key):
        super().__init__(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.url, self.keys = f"https://127.0.0.1:{self.server_port}", []
        threading.Thread(target=self.serve_forever, daemon=True).start()
        stack.callback(self.shutdown)

    def handle_error(self, *_):
        """A server that is stopped resets its connections. Any other failure shows in its response."""
