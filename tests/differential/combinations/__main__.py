"""Compares kube-apiserver and Mainstay on features in combination: versions, conversion and admission webhooks, policies and audit.

Run it from the `tests` directory as `python3 -m differential.combinations MAINSTAY KUBE_APISERVER`. For each request it compares
the responses, the reviews that the admission webhooks got, and the audit events.
"""

import argparse
import contextlib
import random
import signal
import sys
import tempfile
from dataclasses import dataclass, replace

from .. import servers
from ..compare import Comparison
from ..report import Report
from .audit import AuditLog
from .configuration import ADMISSION, configure, wait_until_configured
from .requests import SUBJECTS, life
from .webhooks import Webhooks


def arguments():
    parser = argparse.ArgumentParser(prog="python3 -m differential.combinations", description=__doc__)
    parser.add_argument("mainstay", help="the server under test")
    parser.add_argument("kube_apiserver", help="the reference")
    parser.add_argument("--seed", type=int, default=random.randrange(2**32), help="default: a random one")
    parser.add_argument("--sequences", type=int, default=200, help="the number of objects")
    parser.add_argument("--log", type=argparse.FileType("w"), help="write each request with an unexplained difference here, as a line of JSON")
    return parser.parse_args()


@dataclass
class Observation:
    response: servers.Response
    reviews: list
    events: list


def observe(server, log, webhooks, request):
    webhooks.take_calls()
    server.send(request)
    response = server.receive()
    return Observation(response, webhooks.take_calls(), log.events(request.headers["Audit-ID"]))


def differences(comparison, reference, ours):
    responses = [reference.response, ours.response]
    yield from comparison.responses(responses, [response.json() for response in responses])
    if reference.response.code != ours.response.code:
        return
    hooks = [[review["hook"] for review in one.reviews] for one in (reference, ours)]
    if hooks[0] != hooks[1]:
        yield f"webhooks called: expected {hooks[0]}, got {hooks[1]}"
    else:
        yield from comparison.values(reference.reviews, ours.reviews, "reviews")
    yield from comparison.values(reference.events, ours.events, "audit")


def start(stack, directory, options):
    """Both servers, each with its audit log."""
    logs = [AuditLog(stack, directory, name) for name in ("reference", "ours")]
    # With its cache, kube-apiserver may try an update on an outdated object first, and call the webhooks for that too.
    reference = servers.start_reference(stack, directory, options.kube_apiserver, flags=[*logs[0].flags, "--watch-cache=false"])
    release = f"--emulated-version=1.{servers.minor_of(options.kube_apiserver)}"
    ours = servers.start_mainstay(stack, directory, options.mainstay, flags=[*logs[1].flags, release])
    return list(zip((reference, ours), logs))


def main():
    options = arguments()
    print(f"seed {options.seed}", flush=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="mainstay-differential-"))
        webhooks = Webhooks(stack, directory)
        targets = start(stack, directory, options)
        has_mutating_policies = targets[0][0].call("GET", f"{ADMISSION}/mutatingadmissionpolicies").code == 200
        for server, _ in targets:
            configure(server, webhooks, has_mutating_policies)
        for server, _ in targets:
            wait_until_configured(server, has_mutating_policies)
        report = Report(options.log, Comparison(has_other_descriptions=False, is_exact=False))
        stack.callback(report.print)
        for number in range(options.sequences):
            subject = SUBJECTS[number % len(SUBJECTS)]
            generation, last_write = None, ""
            for step, (action, request) in enumerate(life(random.Random(f"{options.seed}/{number}"), subject, f"o{number}")):
                request = replace(request, headers={**request.headers, "Audit-ID": f"{number}-{step}"})
                reference, ours = (observe(*target, webhooks, request) for target in targets)
                found = list(differences(report.comparison, reference, ours))
                context = {"request": f"{request.method} {request.path}", "body": request.body.decode()}
                if action != "get":
                    last_write = action
                elif reference.response.code == 200:
                    before, generation = generation, reference.response.json()["metadata"].get("generation")
                    context["scaled_to_the_same"] = last_write.endswith("scale") and generation == before
                report.record(number, f"{subject.plural} {action}", reference.response.code, found, context)
                # The stored objects may differ from here on.
                if any(not line.startswith(("audit", "reviews", "webhooks")) for line in found):
                    break
    return 1 if report.failed else 0


sys.exit(main())
