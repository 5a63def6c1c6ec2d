"""One HTTPS server on loopback with a conversion webhook and three admission webhooks. It records what it is asked."""

import base64
import copy
import http.server
import json
import os
import ssl
import subprocess
import threading

# The fields of a widget's spec that the versions name differently.
V1_TO_V2 = {"size": "replicas", "colour": "color"}


def convert(widget, api_version):
    """v1 has `spec.address` as `HOST:PORT`, and v2 has `spec.endpoint` with a field for each."""
    to_v2, result = api_version.endswith("v2"), {**copy.deepcopy(widget), "apiVersion": api_version}
    spec = result.get("spec") or {}
    for names in V1_TO_V2.items():
        old, new = names if to_v2 else names[::-1]
        if old in spec:
            spec[new] = spec.pop(old)
    if to_v2 and "address" in spec:
        parts = zip(("host", "port"), spec.pop("address").split(":"))
        spec["endpoint"] = {name: value for name, value in parts if value}
    elif not to_v2 and "endpoint" in spec:
        endpoint = spec.pop("endpoint")
        spec["address"] = f"{endpoint.get('host', '')}:{endpoint.get('port', '')}"
    return result


def admit(hook, request):
    """Does what the object's label `hook` asks for."""
    labels = (request["object"] or request["oldObject"])["metadata"].get("labels", {})
    wish, response = labels.get("hook"), {"allowed": True, "auditAnnotations": {"kind": request["kind"]["version"]}}
    if wish == "warn":
        response["warnings"] = [f"a warning of {hook}"]
    elif wish == f"deny-{hook}":
        response.update(allowed=False, status={"code": 409, "message": f"denied by {hook}"})
    elif wish == "mutate" and hook != "validate" and request["object"] and hook not in labels:
        patch = [{"op": "add", "path": f"/metadata/labels/{hook}", "value": "called"}]
        response.update(patchType="JSONPatch", patch=base64.b64encode(json.dumps(patch).encode()).decode())
    return response


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        hook, request = self.path[1:].partition("?")[0], review.pop("request")
        if hook == "convert":
            converted = [convert(one, request["desiredAPIVersion"]) for one in request["objects"]]
            response = {"result": {"status": "Success"}, "convertedObjects": converted}
        else:
            self.server.calls.append({"hook": hook, **request})
            response = admit(hook, request)
        body = json.dumps({**review, "response": {"uid": request["uid"], **response}}).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Webhooks(http.server.ThreadingHTTPServer):
    def __init__(self, stack, directory):
        super().__init__(("127.0.0.1", 0), Handler)
        certificate, key = (os.path.join(directory, name) for name in ("webhook.crt", "webhook.key"))
        subprocess.run([
            "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=webhook",
            "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=critical,CA:FALSE", "-keyout", key, "-out", certificate,
        ], check=True, capture_output=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        with open(certificate, "rb") as file:
            self.bundle = base64.b64encode(file.read()).decode()
        self.calls = []
        threading.Thread(target=self.serve_forever, daemon=True).start()
        stack.callback(self.shutdown)

    def handle_error(self, *_):
        """A server that is stopped resets its connections. Any other failure shows in its response."""

    def client_config(self, hook):
        return {"url": f"https://127.0.0.1:{self.server_port}/{hook}", "caBundle": self.bundle}

    def take_calls(self):
        calls, self.calls = self.calls, []
        return calls
