"""Starts the two servers on loopback and sends requests to them."""

import atexit
import collections
import contextlib
import json
import os
import secrets
import socket
import ssl
import subprocess
import time
from dataclasses import dataclass, field

START_TIMEOUT_S = 300
REQUEST_TIMEOUT_S = 90
# Stands for a response that never came, as after a panic.
NO_RESPONSE = 599


@dataclass
class Request:
    method: str
    path: str
    body: bytes = b""
    headers: dict = field(default_factory=dict)


@dataclass
class Response:
    code: int
    content_type: str
    warnings: list
    body: bytes

    def json(self):
        return json.loads(self.body)


class Client:
    """Sends a request and receives its response in two steps, so that two servers work at the same time."""

    is_running = True

    def begin(self, section):
        """Called before each sequence, with its number."""

    def call(self, method, path, body=None, headers=None):
        self.send(Request(method, path, b"" if body is None else json.dumps(body).encode(), headers or {}))
        return self.receive()


class Server(Client):
    """A keep-alive HTTP/1.1 connection of the administrator to one server. `http.client` would take a third of the test's time."""

    def __init__(self, name, port, token):
        self.name, self.port, self.token, self.stream = name, port, token, None

    def connect(self):
        # Both servers are this test's own children, with self-signed certificates.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with context.wrap_socket(socket.create_connection(("127.0.0.1", self.port), REQUEST_TIMEOUT_S)) as connection:
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return connection.makefile("rwb", 1 << 16)

    def close(self):
        if self.stream:
            with contextlib.suppress(OSError):
                self.stream.close()
        self.stream = None

    def send(self, request):
        headers = {
            "Host": f"127.0.0.1:{self.port}",
            "Authorization": f"Bearer {self.token}",
            "User-Agent": "differential",
            "Accept": "application/json",
            "Content-Type": "application/json",
            "Content-Length": len(request.body),
            **request.headers,
        }
        head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        self.stream = self.stream or self.connect()
        self.stream.write(f"{request.method} {request.path} HTTP/1.1\r\n{head}\r\n".encode() + request.body)
        self.stream.flush()

    def read_line(self):
        line = self.stream.readline()
        if not line:
            raise ConnectionError("the server closed the connection")
        return line.rstrip(b"\r\n").decode()

    def read_head(self):
        """The status code, and the values of each header."""
        code, headers = int(self.read_line().split()[1]), collections.defaultdict(list)
        for line in iter(self.read_line, ""):
            name, value = line.split(":", 1)
            headers[name.lower()].append(value.strip())
        return code, headers

    def read_chunks(self, headers):
        if headers["content-length"]:
            yield self.stream.read(int(headers["content-length"][0]))
            return
        while size := int(self.read_line(), 16):
            yield self.stream.read(size + 2)[:-2]
        self.read_line()

    def receive(self):
        try:
            code, headers = self.read_head()
            response = Response(code, "".join(headers["content-type"]), headers["warning"], b"".join(self.read_chunks(headers)))
        except (ConnectionError, ssl.SSLError):
            self.close()
            return Response(NO_RESPONSE, "", [], b'{"message": "the server closed the connection"}')
        if "close" in headers["connection"] or code in (403, 415):
            # A server may close a connection on which it has refused a request without reading the body.
            self.close()
        return response

    def watch(self, path, is_last):
        """The events of a watch, up to the one that satisfies `is_last` or the end of the stream."""
        events, rest = [], b""
        self.send(Request("GET", path))
        with contextlib.closing(self):
            for chunk in self.read_chunks(self.read_head()[1]):
                *lines, rest = (rest + chunk).split(b"\n")
                for line in lines:
                    events.append(json.loads(line))
                    if is_last(events[-1]):
                        return events
        return events


def free_port():
    """A port that stays reserved: the kernel gives it to nobody else, while a server can still listen on it."""
    reservation = socket.socket()
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reservation.bind(("127.0.0.1", 0))
    atexit.register(reservation.close)
    return reservation.getsockname()[1]


def spawn(stack, directory, name, command):
    log = stack.enter_context(open(os.path.join(directory, f"{name}.log"), "w+"))
    # The Go servers collect garbage less often, which saves CPU time.
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env={**os.environ, "GOGC": "400"})
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process, log


def wait_until_ready(server, process, log):
    deadline = time.monotonic() + START_TIMEOUT_S
    while process.poll() is None and time.monotonic() < deadline:
        try:
            if server.call("GET", "/readyz").code == 200:
                return
        except OSError:
            server.close()
        time.sleep(0.2)
    log.seek(0)
    raise SystemExit(f"{server.name} did not start:\n{log.read()[-3000:]}")


def common_flags(directory, server):
    tokens = os.path.join(directory, f"{server.name}-tokens.csv")
    with open(tokens, "w") as file:
        file.write(f"{server.token},admin,1,system:masters\n")
    return [
        "--bind-address=127.0.0.1",
        f"--secure-port={server.port}",
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        "--service-cluster-ip-range=10.96.0.0/16",
        "--authorization-mode=Node,RBAC",
        "--enable-admission-plugins=NodeRestriction",
        "--allow-privileged=true",
        f"--token-auth-file={tokens}",
    ]


def minor_of(kube_apiserver):
    """The minor version of the program."""
    version = subprocess.run([kube_apiserver, "--version"], check=True, capture_output=True, text=True).stdout
    return int(version.split(".")[1])


def start_reference(stack, directory, kube_apiserver, flags=()):
    """Starts kube-apiserver on etcd. `stack` stops them."""
    key = os.path.join(directory, "sa.key")
    subprocess.run(["openssl", "ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", key], check=True)
    etcd, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
    spawn(stack, directory, "etcd", [
        "etcd", f"--data-dir={directory}/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
        f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}",
        "--unsafe-no-fsync",
    ])
    server = Server("kube-apiserver", free_port(), secrets.token_hex(16))
    wait_until_ready(server, *spawn(stack, directory, "kube-apiserver", [
        kube_apiserver, *common_flags(directory, server), f"--etcd-servers={etcd}",
        f"--cert-dir={directory}/certificates", "--service-account-issuer=https://kubernetes.default.svc",
        f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}", *flags,
    ]))
    return server


def start_mainstay(stack, directory, mainstay, flags=(), controllers="-*"):
    """Starts Mainstay. `stack` stops it."""
    server = Server("Mainstay", free_port(), secrets.token_hex(16))
    wait_until_ready(server, *spawn(stack, directory, "mainstay", [
        mainstay, "serve", *common_flags(directory, server), f"--data-dir={directory}/mainstay",
        "--listen-client-urls=http://127.0.0.1:0", "--cores=1", f"--controllers={controllers}", *flags,
    ]))
    return server
