"""Compares two responses, after removing what legitimately differs between servers."""

import functools
import json
import re
import time

from . import values

UID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
CLUSTER_IP = re.compile(r"\b10\.96\.\d+\.\d+\b(?!/)")
NODE_PORT = re.compile(r"\b3[0-2]\d{3}\b")
TIME = re.compile(r"\b(\d{4})-\d\d-\d\dT[\d:.]+Z")
TOKEN_VOLUME = re.compile(r"kube-api-access-\w{5}")
AGE = re.compile(r"^\d+(s|m|m\d+s)$")
# A Go structure in a message has the internal fields of the server's version.
GO_VALUE = re.compile(r"^((?:Invalid|Unsupported|Duplicate) value): (?:\[?\{.*?\}\]?)(: [^{\[\"]|: \"|$)")
# Messages that 1.36 words differently from 1.34, as a pattern and its replacement. Applied to both servers.
REWORDED = [
    (re.compile(r"(must be no more than \d+) characters"), r"\1 bytes"),
    (re.compile(r"a qualified name must consist"), "a valid label key must consist"),
    (re.compile(r"Key: /registry/"), "Key: /"),
    (re.compile(r"'NotRequired' when `restartPolicy`"), "'NotRequired' when pod `restartPolicy`"),
    (re.compile(r'supported values: "Restart"$'), 'supported values: "Restart", "RestartAllContainers"'),
    (re.compile(r'supported values: "NoExecute", "NoSchedule"$'), 'supported values: "NoExecute", "NoSchedule", "None"'),
    (re.compile(r"scheduling\.tolerations\.tolerations"), "scheduling.tolerations"),
    (re.compile(r"must include a domain"), "a fully qualified name must be a domain and a name separated by a slash"),
    (re.compile(r"^((?:spec\.(?:spec\.)?devices|status\.reservedFor)\S*\])\.(?:name|counterSet|uid)(: Duplicate)"), r"\1\2"),
]
CHOSEN = {*values.STRINGS["uid"], *values.STRINGS["clusterIP"], *map(str, values.NUMBERS["nodePort"])}


@functools.lru_cache(maxsize=1 << 16)
def mask(text):
    """Replaces the values that a server chooses itself, and the wording that depends on its version."""
    for pattern, placeholder in ((UID, "<uid>"), (CLUSTER_IP, "<ip>"), (NODE_PORT, "<port>"), (TOKEN_VOLUME, "<token>")):
        text = pattern.sub(lambda found: found[0] if found[0] in CHOSEN else placeholder, text)
    for pattern, replacement in REWORDED:
        text = pattern.sub(replacement, text)
    return TIME.sub(lambda found: "<now>" if abs(int(found[1]) - time.gmtime().tm_year) <= 1 else found[0], text)


def normalize(value, key=""):
    if isinstance(value, dict):
        # Descriptions of table columns are documentation, which changes with the version.
        skipped = "description" if key == "columnDefinitions" else None
        return {mask(name): normalize(one, name) for name, one in value.items() if name != skipped}
    if key == "managedFields" and isinstance(value, list):
        # Their order depends on the second in which each was written.
        names = ("manager", "operation", "subresource", "apiVersion")
        return {"/".join(entry.get(name, "") for name in names): normalize(entry) for entry in value}
    if isinstance(value, list):
        return [normalize(one, key) for one in value]
    if isinstance(value, str):
        if key == "resourceVersion" and value.isdigit():
            return "<version>"
        if key == "message" and ": errors:\n" in value:
            # The errors of an apply configuration come in random order.
            value = "\n".join(sorted(value.split("\n")))
        return "<age>" if key == "cells" and AGE.match(value) else mask(value)
    if key in ("nodePort", "healthCheckNodePort"):
        return mask(str(value))
    return value


def brief(value):
    text = json.dumps(value, sort_keys=True)
    return text if len(text) <= 400 else text[:400] + "..."


ABSENT = "<absent>"


def value_differences(reference, ours, path=""):
    if reference == ours:
        return
    if isinstance(reference, dict) and isinstance(ours, dict):
        for key in sorted({*reference, *ours}):
            yield from value_differences(reference.get(key, ABSENT), ours.get(key, ABSENT), f"{path}.{key}")
    elif isinstance(reference, list) and isinstance(ours, list) and len(reference) == len(ours):
        for index, pair in enumerate(zip(reference, ours)):
            yield from value_differences(*pair, f"{path}[{index}]")
    else:
        yield f"{path}: expected {brief(reference)}, got {brief(ours)}"


def set_differences(what, reference, ours):
    yield from (f"missing {what}: {one}" for one in sorted(reference - ours))
    yield from (f"extra {what}: {one}" for one in sorted(ours - reference))


def causes(status):
    """The causes of an error as a set: kube-apiserver repeats some, and orders others by map iteration."""
    result = set()
    for cause in status.get("details", {}).get("causes", []):
        message = cause.get("message", "").split("\n")[0]
        # Mainstay does not distinguish an empty list or map from an absent one.
        message = re.sub(r"^(\w+ value): (\[\]|\{\})", r"\1: null", message)
        message = GO_VALUE.sub(r"\1: {...}\2", message)
        result.add(mask(f"{cause.get('field', '')}: {message}"))
    return result


def summary(code, body):
    return f"{code} {mask(body.get('message', ''))[:600]}".strip() if code >= 400 else str(code)


def differences(responses, bodies):
    """The differences between two responses with their decoded bodies, one line each."""
    (reference, ours), codes = bodies, [response.code for response in responses]
    if 422 in codes and all(code == 422 or code < 300 for code in codes):
        found = list(set_differences("cause", *(causes(body) if code == 422 else set() for code, body in zip(codes, bodies))))
        if found:
            return found
    if codes[0] != codes[1]:
        return [f"expected {summary(codes[0], reference)}; got {summary(codes[1], ours)}"]
    found = list(set_differences("warning", *({mask(text) for text in response.warnings} for response in responses)))
    if codes[0] >= 400 and causes(reference):
        found += set_differences("cause", causes(reference), causes(ours))
        reference, ours = (
            {**body, "message": "", "details": {**body.get("details", {}), "causes": []}} for body in bodies
        )
    return found + list(value_differences(normalize(reference), normalize(ours)))
