"""Sends one request over HTTP/1.1 or HTTP/2, or as a WebSocket handshake. Each yields the status, the headers and the unread body."""

import contextlib
import http.client
import subprocess

from .pki import url_base64

UPGRADE = {
    "Connection": "Upgrade", "Upgrade": "websocket", "Origin": "https://localhost",
    "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA==",
}
# Longer than any pause of a reader.
CURL_TIMEOUT_S = 600


@contextlib.contextmanager
def http1(setup, server, request, headers, kept=None):
    with contextlib.nullcontext(kept) if kept else contextlib.closing(setup.connect(server, request.certificate)) as connection:
        connection.request(request.method, request.path, request.body.encode() or None, headers)
        response = connection.getresponse()
        yield response.status, response.headers, response.fp if response.status == 101 else response


def websocket(setup, server, request, headers):
    """Sends the token as a subprotocol, as a browser must."""
    protocols = ["binary.k8s.io"]
    if token := headers.pop("Authorization", "").removeprefix("Bearer "):
        protocols.insert(0, f"base64url.bearer.authorization.k8s.io.{url_base64(token.encode())}")
    return http1(setup, server, request, {**headers, **UPGRADE, "Sec-WebSocket-Protocol": ", ".join(protocols)})


@contextlib.contextmanager
def http2(setup, server, request, headers):
    """curl reads nothing, and acknowledges no ping, while its output is not read."""
    command = ["curl", "-qsgkN", "--noproxy", "*", "--http2", "--path-as-is", "--max-time", str(CURL_TIMEOUT_S)]
    command += ["--head"] if request.method == "HEAD" else ["--dump-header", "-", "--request", request.method]
    command += ["--data-raw", request.body] if request.body else []
    command += ["--cert", request.certificate, "--key", setup.leaf.path] if request.certificate else []
    for name, value in headers.items():
        command += ["--header", f"{name}: {value}" if value else f"{name};"]
    with subprocess.Popen([*command, f"https://127.0.0.1:{server.port}{request.path}"], stdout=subprocess.PIPE) as curl:
        try:
            status_line = curl.stdout.readline().split()
            if not status_line:
                raise ConnectionError("no response")
            assert status_line[0] == b"HTTP/2", status_line
            yield int(status_line[1]), http.client.parse_headers(curl.stdout), curl.stdout
        finally:
            curl.kill()
