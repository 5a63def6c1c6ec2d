"""Sends the same generated requests to kube-apiserver and to Mainstay, and compares the responses.

Run it from the `tests` directory as `python3 -m differential`. It exits with 1 if a difference is not listed in
`known_differences.txt`. A seed and a sequence number determine the requests of that sequence.
"""

import argparse
import contextlib
import gzip
import itertools
import os
import random
import signal
import sys
import tempfile

from . import servers, surface
from .compare import Comparison
from .recording import Recorder, Replay
from .report import Report
from .schema import Schema
from .seeds import NAMESPACES, RESOURCES, unseeded
from .sequence import Sequence

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
TABLES = os.path.join(ROOT, "apiserver/kube/machinery/src/schema")
# The minor version of Kubernetes whose descriptions of fields Mainstay has.
DESCRIBED_MINOR = 37


def arguments():
    parser = argparse.ArgumentParser(prog="python3 -m differential", description=__doc__)
    parser.add_argument("--mainstay", default=os.path.join(ROOT, "target/release/mainstay"), help="the server under test")
    parser.add_argument("--kube-bin", default=os.environ.get("MAINSTAY_TEST_KUBE_BIN"), help="the directory of kube-apiserver (default: $MAINSTAY_TEST_KUBE_BIN)")
    parser.add_argument("--emulated-version", metavar="1.N", help="a release for kube-apiserver to emulate; Mainstay always has that of kube-apiserver")
    parser.add_argument("--feature-gates", default="", help="for both servers")
    parser.add_argument("--seed", type=int, default=random.randrange(2**32), help="default: a random one")
    parser.add_argument("--requests", type=int, default=100_000, help="stop after this many compared requests")
    parser.add_argument("--sequence", type=int, nargs="+", help="run only these sequences")
    parser.add_argument("--resource", nargs="+", metavar="PLURAL", help="run only the sequences of these resources")
    parser.add_argument("--log", type=argparse.FileType("w"), help="write each request with an unexplained difference here, as a line of JSON")
    parser.add_argument("--exact", action="store_true", help="also compare the order and repetition of causes, and Go structures in them")
    parser.add_argument("--no-token-volumes", action="store_true", help="for a distribution whose kube-apiserver adds to the token volume of pods")
    source = parser.add_mutually_exclusive_group()
    source.add_argument("--record", metavar="FILE", help="write kube-apiserver's responses to this file, without starting Mainstay")
    source.add_argument("--replay", metavar="FILE", help="compare with a recording of the same seed, without starting kube-apiserver")
    options = parser.parse_args()
    if not options.kube_bin and not options.replay:
        parser.error("pass --kube-bin or set MAINSTAY_TEST_KUBE_BIN")
    unknown = set(options.resource or ()) - {resource.plural for resource in RESOURCES}
    if unknown:
        parser.error(f"unknown resources: {', '.join(sorted(unknown))}")
    return options


def resource_of(resources, seed, number):
    """The first sequences visit every resource once. Later ones are drawn by weight."""
    if number < len(resources):
        return resources[number]
    return random.Random(f"{seed}/{number}/resource").choices(resources, [one.weight for one in resources])[0]


def load_schema(reference, minor):
    schema = Schema(TABLES, minor)
    for version in sorted({resource.api_version for resource in RESOURCES if resource.since_minor <= minor}):
        document = reference.call("GET", "/openapi/v3/api/v1" if version == "v1" else f"/openapi/v3/apis/{version}")
        schema.restrict_to(document.json()["components"]["schemas"])
    return schema


def create_namespaces(server, no_token_volumes):
    account = {"metadata": {"name": "default"}, **({"automountServiceAccountToken": False} if no_token_volumes else {})}
    for name in NAMESPACES:
        for path, body in (("/api/v1/namespaces", {"metadata": {"name": name}}), (f"/api/v1/namespaces/{name}/serviceaccounts", account)):
            response = server.call("POST", path, body)
            if response.code != 201:
                raise SystemExit(f"{server.name}: POST {path}: {response.body!r}")


def open_reference(stack, directory, options):
    if options.replay:
        return Replay(stack.enter_context(gzip.open(options.replay, "rt")))
    flags = [f"--feature-gates={options.feature_gates}", *([f"--emulated-version={options.emulated_version}"] if options.emulated_version else [])]
    server = servers.start_reference(stack, directory, os.path.join(options.kube_bin, "kube-apiserver"), flags)
    if not options.record:
        return server
    recorder = Recorder(server, stack.enter_context(gzip.open(options.record, "wt", compresslevel=1)))
    stack.callback(recorder.begin, None)
    return recorder


def main():
    options = arguments()
    with open(os.path.join(TABLES, "resources.txt")) as table:
        if missing := unseeded(table.read()):
            raise SystemExit(f"seeds.py has no seed for: {', '.join(missing)}")
    print(f"seed {options.seed}", flush=True)
    # Stop the servers on SIGTERM, too.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="mainstay-differential-"))
        reference = open_reference(stack, directory, options)
        version = reference.call("GET", "/version").json()
        minor = int(version["emulationMinor"])
        print(f"kube-apiserver {version['gitVersion']} as 1.{minor}", flush=True)
        flags = [f"--emulated-version=1.{minor}", f"--feature-gates={options.feature_gates}"]
        targets = [reference] if options.record else [reference, servers.start_mainstay(stack, directory, options.mainstay, flags)]
        resources = [one for one in RESOURCES if one.since_minor <= minor]
        schema = load_schema(reference, minor)
        for server in targets:
            create_namespaces(server, options.no_token_volumes)
        report = Report(options.log, Comparison(has_other_descriptions=int(version["minor"]) != DESCRIBED_MINOR, is_exact=options.exact))
        stack.callback((lambda: print(f"{report.requests} requests recorded")) if options.record else report.print)
        if not (options.record or options.replay or options.sequence or options.resource):
            surface.compare(targets, report)
        for number in sorted(options.sequence) if options.sequence else itertools.count():
            if report.requests >= options.requests:
                break
            resource = resource_of(resources, options.seed, number)
            if options.resource and resource.plural not in options.resource:
                continue
            try:
                reference.begin(number)
            except EOFError as end:
                print(end)
                break
            Sequence(targets, schema, report, resource, options.seed, number).run()
    return 1 if report.failed else 0


sys.exit(main())
