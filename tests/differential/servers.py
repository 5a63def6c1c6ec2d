"""Starts the two servers on loopback and sends requests to them."""

import contextlib
import http.client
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

# Gates that exist in 1.34 and are on by default in 1.36. Enabling them removes most of the version difference.
GATES_ON_IN_1_36 = """
    ClearingNominatedNodeNameAfterBinding ContainerRestartRules DRAConsumableCapacity DRADeviceBindingConditions
    DRADeviceTaints DRAExtendedResource DRAPartitionableDevices DeploymentReplicaSetTerminatingReplicas EnvFiles
    HPAConfigurableTolerance HostnameOverride ImageVolume MutableCSINodeAllocatableCount PodTopologyLabelsAdmission
    RelaxedServiceNameValidation ResourceHealthStatus StrictIPCIDRValidation
""".split()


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


class Server:
    """A keep-alive connection of the administrator to one server."""

    def __init__(self, name, port, token):
        self.name, self.port, self.token = name, port, token
        self.connection = self.connect()

    def connect(self):
        # Both servers are this test's own children, with self-signed certificates.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        return http.client.HTTPSConnection("127.0.0.1", self.port, context=context, timeout=REQUEST_TIMEOUT_S)

    def send(self, request, connection=None):
        headers = {
            "Authorization": f"Bearer {self.token}",
            "User-Agent": "differential",
            "Accept": "application/json",
            "Content-Type": "application/json",
            **request.headers,
        }
        (connection or self.connection).request(request.method, request.path, request.body, headers)

    def receive(self):
        try:
            reply = self.connection.getresponse()
            warnings = reply.headers.get_all("Warning") or []
            response = Response(reply.status, reply.headers.get("Content-Type", ""), warnings, reply.read())
        except (ConnectionError, ssl.SSLError):
            response = Response(NO_RESPONSE, "", [], b'{"message": "the server closed the connection"}')
        if response.code in (403, 415, NO_RESPONSE):
            # A server may close a connection on which it has refused a request without reading the body.
            self.connection.close()
        return response

    def call(self, method, path, body=None, headers=None):
        self.send(Request(method, path, b"" if body is None else json.dumps(body).encode(), headers or {}))
        return self.receive()

    def watch(self, path, is_last):
        """The events of a watch, up to the one that satisfies `is_last` or the end of the stream."""
        events = []
        with contextlib.closing(self.connect()) as connection:
            self.send(Request("GET", path), connection)
            for line in connection.getresponse():
                events.append(json.loads(line))
                if is_last(events[-1]):
                    break
        return events


def free_port():
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return listener.getsockname()[1]


def spawn(stack, directory, name, command):
    log = stack.enter_context(open(os.path.join(directory, f"{name}.log"), "w+"))
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    stack.callback(process.wait)
    stack.callback(process.kill)
    return process, log


def wait_until_ready(server, process, log):
    deadline = time.monotonic() + START_TIMEOUT_S
    while process.poll() is None and time.monotonic() < deadline:
        try:
            if server.call("GET", "/readyz").code == 200:
                return
        except (OSError, http.client.HTTPException):
            server.connection.close()
        time.sleep(0.2)
    log.seek(0)
    raise SystemExit(f"{server.name} did not start:\n{log.read()[-3000:]}")


def start(stack, directory, mainstay, kube_apiserver):
    """Starts kube-apiserver on etcd, and Mainstay. Returns both, the reference first. `stack` stops them."""
    token = secrets.token_hex(16)
    tokens, key = os.path.join(directory, "tokens.csv"), os.path.join(directory, "sa.key")
    with open(tokens, "w") as file:
        file.write(f"{token},admin,1,system:masters\n")
    subprocess.run(["openssl", "ecparam", "-genkey", "-name", "prime256v1", "-noout", "-out", key], check=True)
    common = [
        "--bind-address=127.0.0.1",
        "--advertise-address=127.0.0.1",
        "--endpoint-reconciler-type=none",
        "--service-cluster-ip-range=10.96.0.0/16",
        "--authorization-mode=Node,RBAC",
        "--enable-admission-plugins=NodeRestriction",
        "--allow-privileged=true",
        f"--token-auth-file={tokens}",
    ]
    etcd, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
    spawn(stack, directory, "etcd", [
        "etcd", f"--data-dir={directory}/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
        f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}",
        "--unsafe-no-fsync",
    ])
    version = subprocess.run([kube_apiserver, "--version"], check=True, capture_output=True, text=True).stdout
    gates = ",".join(f"{gate}=true" for gate in GATES_ON_IN_1_36)
    reference, ours = Server("kube-apiserver", free_port(), token), Server("Mainstay", free_port(), token)
    first = spawn(stack, directory, "kube-apiserver", [
        kube_apiserver, *common, f"--secure-port={reference.port}", f"--etcd-servers={etcd}",
        f"--cert-dir={directory}/certificates", "--service-account-issuer=https://kubernetes.default.svc",
        f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
        *([f"--feature-gates={gates}"] if " v1.34." in version else []),
    ])
    second = spawn(stack, directory, "mainstay", [
        mainstay, "serve", *common, f"--secure-port={ours.port}", f"--data-dir={directory}/mainstay",
        "--listen-client-urls=http://127.0.0.1:0", "--cores=1", "--controllers=-*",
    ])
    wait_until_ready(ours, *second)
    wait_until_ready(reference, *first)
    return reference, ours
