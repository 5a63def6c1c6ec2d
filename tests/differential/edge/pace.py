"""Reads watches that are larger than the sockets' buffers slowly, or with a pause."""

import itertools
import time

from .setup import Request

PATH = "/api/v1/namespaces/kube-public/configmaps"
OBJECTS, OBJECT_BYTES = 200, 60_000
READERS = list(itertools.product(["http1", "http2", "websocket"], ["pausing", "steady"]))


def fill(server):
    for number in range(OBJECTS):
        body = {"metadata": {"name": f"c{number}", "labels": {"pace": ""}}, "data": {"a": "x" * OBJECT_BYTES}}
        assert server.call("POST", PATH, body).code == 201


def count_events(setup, server, transport, manner, slow_s):
    """The initial events that a client gets if it is slow for the first `slow_s`. Each ends with a line feed, also in a WebSocket frame."""
    request = Request("GET", f"{PATH}?watch=1&resourceVersion=0&labelSelector=pace", token=True, transport=transport)
    events, fast_from = 0, time.monotonic() + slow_s
    with setup.send(server, request) as (_, _, stream):
        while events < OBJECTS and (line := stream.readline()):
            events += b'"ADDED"' in line
            left_s = max(0, fast_from - time.monotonic())
            time.sleep(left_s if manner == "pausing" else min(3, left_s))
    return events
