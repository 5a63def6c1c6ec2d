"""Compares how kube-apiserver and Mainstay decide who sends a request, and what it asks for.

Run it from the `tests` directory as `python3 -m differential.edge MAINSTAY KUBE_APISERVER`. For each request it compares the
status, the user, the authorized attributes, and what an aggregated server receives. Then it compares the calls to webhooks that
misbehave, and the watches of slow readers.
"""

import argparse
import collections
import contextlib
import random
import signal
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor

from . import pace, webhooks
from .pki import named
from .requests import WHO_AM_I, generate
from .setup import Request, Setup, until

# Which of these a malformed request gets depends on the router and the release. kube-apiserver also uses 500.
UNSERVED = {400, 404, 405}


def arguments():
    parser = argparse.ArgumentParser(prog="python3 -m differential.edge", description=__doc__)
    parser.add_argument("mainstay", help="the server under test")
    parser.add_argument("kube_apiserver", help="the reference")
    parser.add_argument("--seed", type=int, default=random.randrange(2**32), help="default: a random one")
    parser.add_argument("--requests", type=int, default=5000)
    parser.add_argument("--scripts", type=int, default=500, help="the scripts of misbehaving webhooks")
    parser.add_argument("--timers", action="store_true", help="read slowly for 100 s instead of 2, and wait until kube-apiserver reloads a token")
    return parser.parse_args()


def is_listed(request, reference):
    """What docs/reference/compatibility.md lists as served although kube-apiserver finds it malformed."""
    has_empty_limit = "limit=" in request.path.split("&")
    if reference["code"] == 500:
        return (reference.get("object") or {}).get("namespace") in (".", "..")
    return (reference["code"] == 400 and has_empty_limit) or (reference["code"] == 405 and not reference["object"])


def judge(request, reference, ours):
    if reference == ours:
        return "identical"
    if {**reference, "code": 0} == {**ours, "code": 0} and ours["code"] in UNSERVED and reference["code"] in {500, *UNSERVED}:
        return "refused with another status"
    served = (200, 101) if request.transport == "websocket" else (200,)
    if any(ours == {**reference, "code": code} for code in served) and is_listed(request, reference):
        return "listed"
    return "different"


def check_revocation(setup):
    """Removing a CA or a signing key ends access on connections that are open."""
    def has_status(server, connections, expected, key=None):
        requests = (Request(*WHO_AM_I, token=key and key.token(setup.claims())) for _ in connections)
        return all(setup.observe(server, request, kept=kept)["code"] == expected for request, kept in zip(requests, connections))

    certificate = setup.leaf.save(setup.removed.issue(named("joe"), setup.leaf))
    targets = [(server, [setup.connect(server, certificate)], [setup.connect(server) for _ in range(4)]) for server in setup.servers]
    for server, certified, plain in targets:
        assert has_status(server, certified, 201) and has_status(server, plain, 201, setup.users), server.name
    setup.backend.keys = [setup.front.jwk()]
    authority = setup.users.authority()
    with open(setup.client_authorities, "w") as file:
        file.write(authority)
    for server, certified, plain in targets:
        until(f"{server.name} has the new key", lambda: has_status(server, plain[:1], 201, setup.front))
        until(f"{server.name} refuses the withdrawn key", lambda: has_status(server, plain, 401, setup.users))
        until(f"{server.name} refuses the removed CA", lambda: has_status(server, certified, 401))


def compare_at_once(setup, observe, cases):
    """Yields each case with what both servers did. The cases mostly wait."""
    with ThreadPoolExecutor(24) as pool:
        running = [[pool.submit(observe, setup, server, *case) for server in setup.servers] for case in cases]
        for case, pair in zip(cases, running):
            yield case, *(future.result() for future in pair)


def main():
    options = arguments()
    print(f"seed {options.seed}", flush=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    results = collections.Counter()
    with contextlib.ExitStack() as stack:
        setup = Setup(stack, stack.enter_context(tempfile.TemporaryDirectory(prefix="mainstay-differential-")), options)
        for number in range(options.requests):
            request = generate(random.Random(f"{options.seed}/{number}"), setup, number)
            reference, ours = (setup.observe(server, request) for server in setup.servers)
            if request.transport == "http2" and reference == {"code": 400} != ours:
                # curl 7.88 drops a response that kube-apiserver follows with a reset, as it may if the body is late.
                reference = setup.observe(setup.servers[0], request)
            results[result := judge(request, reference, ours)] += 1
            if result == "different":
                print(f"request {number}: {request!a}\n  expected {reference!a}\n  got      {ours!a}")
        for server in setup.servers:
            until(f"{server.name} calls the webhook", lambda: webhooks.observe(setup, server, "admission", [])["calls"])
            server.close()
            pace.fill(server)
        scripts = [webhooks.script(random.Random(f"{options.seed}/{number}")) for number in range(options.scripts)]
        readers = [(*reader, 100 if options.timers else 2) for reader in pace.READERS]
        for observe, cases in (webhooks.observe, scripts), (pace.count_events, readers):
            for case, reference, ours in compare_at_once(setup, observe, cases):
                assert reference, f"kube-apiserver served nothing of {case}"
                results["identical" if reference == ours else "different"] += 1
                if reference != ours:
                    print(f"{case}\n  expected {reference}\n  got      {ours}")
        print(", ".join(f"{count} {result}" for result, count in results.most_common()), flush=True)
        webhooks.check_renewal(setup, setup.servers if options.timers else setup.servers[1:])
        check_revocation(setup)
    return 1 if results["different"] else 0


sys.exit(main())
