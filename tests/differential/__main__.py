"""Sends the same generated requests to kube-apiserver and to Mainstay, and compares the responses.

Run it from the `tests` directory as `python3 -m differential`. It exits with 1 if a difference is not listed in
`known_differences.txt`. A seed and a sequence number determine the requests of that sequence.
"""

import argparse
import contextlib
import glob
import itertools
import os
import random
import signal
import sys
import tempfile

from . import servers
from .report import Report
from .schema import Schema
from .seeds import NAMESPACES, RESOURCES
from .sequence import Sequence

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")


def arguments():
    parser = argparse.ArgumentParser(prog="python3 -m differential", description=__doc__)
    parser.add_argument("--mainstay", default=os.path.join(ROOT, "target/release/mainstay"), help="the server under test")
    parser.add_argument("--kube-bin", default=os.environ.get("MAINSTAY_TEST_KUBE_BIN"), help="the directory of kube-apiserver (default: $MAINSTAY_TEST_KUBE_BIN)")
    parser.add_argument("--seed", type=int, default=random.randrange(2**32), help="default: a random one")
    parser.add_argument("--requests", type=int, default=100_000, help="stop after this many compared requests")
    parser.add_argument("--sequence", type=int, nargs="+", help="run only these sequences")
    parser.add_argument("--resource", nargs="+", metavar="PLURAL", help="run only the sequences of these resources")
    parser.add_argument("--log", type=argparse.FileType("w"), help="write each request with an unexplained difference here, as a line of JSON")
    options = parser.parse_args()
    if not options.kube_bin:
        parser.error("pass --kube-bin or set MAINSTAY_TEST_KUBE_BIN")
    unknown = set(options.resource or ()) - {resource.plural for resource in RESOURCES}
    if unknown:
        parser.error(f"unknown resources: {', '.join(sorted(unknown))}")
    return options


def resource_of(seed, number):
    """The first sequences visit every resource once. Later ones are drawn by weight."""
    if number < len(RESOURCES):
        return RESOURCES[number]
    return random.Random(f"{seed}/{number}/resource").choices(RESOURCES, [one.weight for one in RESOURCES])[0]


def load_schema(reference):
    (table,) = glob.glob(os.path.join(ROOT, "apiserver/**/schema/table.txt"), recursive=True)
    schema = Schema(os.path.dirname(table))
    for version in sorted({resource.api_version for resource in RESOURCES}):
        document = reference.call("GET", "/openapi/v3/api/v1" if version == "v1" else f"/openapi/v3/apis/{version}")
        schema.restrict_to(document.json()["components"]["schemas"])
    return schema


def create_namespaces(server):
    for name in NAMESPACES:
        for path, created in (("/api/v1/namespaces", name), (f"/api/v1/namespaces/{name}/serviceaccounts", "default")):
            response = server.call("POST", path, {"metadata": {"name": created}})
            if response.code != 201:
                raise SystemExit(f"{server.name}: POST {path}: {response.body!r}")


def main():
    options = arguments()
    print(f"seed {options.seed}", flush=True)
    # Stop the servers on SIGTERM, too.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    report = Report(options.log)
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="mainstay-differential-"))
        both = servers.start(stack, directory, options.mainstay, os.path.join(options.kube_bin, "kube-apiserver"))
        schema = load_schema(both[0])
        for server in both:
            create_namespaces(server)
        stack.callback(report.print)
        for number in options.sequence or itertools.count():
            if report.requests >= options.requests:
                break
            resource = resource_of(options.seed, number)
            if not options.resource or resource.plural in options.resource:
                Sequence(both, schema, report, resource, options.seed, number).run()
    return 1 if report.failed else 0


sys.exit(main())
