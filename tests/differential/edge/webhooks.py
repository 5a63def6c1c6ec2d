"""Compares how the servers call authentication, authorization and admission webhooks that misbehave."""

import json
import os
import secrets

from .backend import Step
from .pki import named
from .requests import WHO_AM_I
from .setup import Request, until

SECRETS = "/api/v1/namespaces/default/secrets"
KINDS = ("authentication", "authorization", "admission")


def step(random):
    code = random.choice([200, 201, 207, 302, 307, 308, 401, 404, 429, 500, 501, 502, 503, 503, 504])
    headers = {"Location": random.choice(["/moved", "moved?from=https://a"])} if code // 100 == 3 else {}
    if random.random() < 0.4:
        headers["Retry-After"] = random.choice(["0", "1", "-1", "soon"])
    if random.random() < 0.1:
        headers.update({f"X-{number}": "a" for number in range(200)})
    reason = random.choice([None] * 6 + ["", "InternalError", "Timeout", "ServiceUnavailable"]) if code >= 400 else None
    return Step(code, headers, reason, random.choice(["length"] * 6 + ["chunked", "close"] * 2 + ["reset"]))


def script(random):
    return random.choice(KINDS), [step(random) for _ in range(random.randrange(1, 4))]


def observe(setup, server, kind, steps):
    """The status of a request that needs the webhook's consent, and the calls that the webhook got."""
    name, calls = f"script-{secrets.token_hex(8)}", []
    setup.backend.scripts[name] = list(steps), calls
    request = {
        "authentication": Request(*WHO_AM_I, token=name),
        "authorization": Request("GET", f"{SECRETS}/{name}", token=setup.tenant),
        "admission": Request("POST", f"{SECRETS}?dryRun=All", json.dumps({"metadata": {"name": name}}), token=True),
    }[kind]
    return {"code": setup.observe(server, request)["code"], "calls": calls}


def check_renewal(setup, servers):
    """Calls use a token file and a certificate that were replaced."""
    os.replace(setup.leaf.save("second"), setup.token_file)
    os.replace(setup.leaf.save(setup.front.issue(named("second"), setup.leaf)), setup.client_certificate)
    expected = [{"path": "/review", "token": "Bearer second", "certificate": "second"}]
    for server in servers:
        until(f"{server.name} uses the new credentials", lambda: observe(setup, server, "authentication", [Step(end="close")])["calls"] == expected)
