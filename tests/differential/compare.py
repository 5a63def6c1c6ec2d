"""Compares two responses, after removing what legitimately differs between servers."""

import functools
import json
import re
import time
from dataclasses import dataclass

from . import values

UID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
CLUSTER_IP = re.compile(r"\b10\.96\.\d+\.\d+\b(?!/)")
NODE_PORT = re.compile(r"\b3[0-2]\d{3}\b")
TIME = re.compile(r"\b(\d{4})-\d\d-\d\dT[\d:.]+Z")
TOKEN_VOLUME = re.compile(r"kube-api-access-\w{5}")
GENERATED_SUFFIX = re.compile(r"(?<=\b[gG]en-)\w{5}\b")
# In a message that quotes a patched object.
QUOTED_VERSION = re.compile(r"""(?<=resourceVersion\\":\\")\d+|(?<=resourceVersion:)\d+""")
QUOTED_PATCH = re.compile(r'patch: Invalid value: ("\{.*\}"): (.*)')
AGE = re.compile(r"^\d+(s|m|m\d+s)$")
# A Go structure in a message, with the names of kube-apiserver's internal types.
GO_VALUE = re.compile(r"^((?:Invalid|Unsupported|Duplicate) value): (?:\[?\{.*?\}\]?)(: [^{\[\"]|: \"|$)")
PLACEHOLDERS = [
    (UID, "<uid>"), (QUOTED_VERSION, "<version>"), (CLUSTER_IP, "<ip>"), (NODE_PORT, "<port>"), (TOKEN_VOLUME, "<token>"),
    (GENERATED_SUFFIX, "<suffix>"),
]
CHOSEN = {*values.STRINGS["uid"], *values.STRINGS["clusterIP"], *map(str, values.NUMBERS["nodePort"])}


ABSENT = "<absent>"


@functools.lru_cache(maxsize=1 << 16)
def mask(text):
    """Replaces the values that a server chooses itself."""
    for pattern, placeholder in PLACEHOLDERS:
        text = pattern.sub(lambda found: found[0] if found[0] in CHOSEN else placeholder, text)
    return TIME.sub(lambda found: "<now>" if abs(int(found[1]) - time.gmtime().tm_year) <= 1 else found[0], text)


def brief(value):
    text = json.dumps(value, sort_keys=True)
    return text if len(text) <= 400 else text[:400] + "..."


def abridged(message):
    """Keeps the end of a long message, too: its reason may follow a quoted object."""
    return message if len(message) <= 600 else f"{message[:400]} ... {message[-200:]}"


def set_differences(what, reference, ours):
    yield from (f"missing {what}: {one}" for one in sorted({*reference} - {*ours}))
    yield from (f"extra {what}: {one}" for one in sorted({*ours} - {*reference}))


def by_manager(entries):
    """The order of managed fields depends on the second in which each was written."""
    names = ("manager", "operation", "subresource", "apiVersion")
    result = {}
    for entry in entries:
        key = "/".join(entry.get(name, "") for name in names)
        result[f"{key} again" if key in result else key] = entry
    return result


def is_reordered(*causes):
    """Whether two causes are equal but for the order of members and field managers in the JSON that they quote."""
    def parts(found):
        # The placeholder of a node port stands where a number was.
        quoted = json.loads(json.loads(found[1]).replace(":<port>", ":0"))
        return by_manager(quoted["metadata"].pop("managedFields", [])), quoted, found[2]

    found = [QUOTED_PATCH.fullmatch(cause) for cause in causes]
    try:
        return all(found) and parts(found[0]) == parts(found[1])
    except (ValueError, KeyError):
        return False


@dataclass(frozen=True)
class Comparison:
    has_other_descriptions: bool
    """The reference is not the release whose descriptions of fields Mainstay has."""
    is_exact: bool
    """Causes and warnings must also agree in order and repetition, and in the Go structures that they quote."""

    def mask(self, text):
        return mask(text)

    def scalar(self, value, key):
        if key in ("nodePort", "healthCheckNodePort"):
            return self.mask(str(value))
        if not isinstance(value, str):
            return value
        if key == "resourceVersion" and value.isdigit():
            return "<version>"
        if key == "message" and ": errors:\n" in value:
            # The errors of an apply configuration come in random order.
            value = "\n".join(sorted(value.split("\n")))
        return "<age>" if key == "cells" and AGE.match(value) else self.mask(value)

    def values(self, reference, ours, path="", key=""):
        """The differences between two JSON values. Only the parts that differ are masked."""
        if reference == ours:
            return
        if key in ("resourceRules", "nonResourceRules") and path.startswith(".status") and isinstance(reference, list) and isinstance(ours, list):
            # The order of a user's rules is that of a Go map.
            yield from set_differences("rule", *([brief(rule) for rule in rules] for rules in (reference, ours)))
        elif key == "managedFields" and isinstance(reference, list) and isinstance(ours, list):
            yield from self.values(by_manager(reference), by_manager(ours), path)
        elif isinstance(reference, dict) and isinstance(ours, dict):
            if reference.keys() != ours.keys():
                reference, ours = ({self.mask(name): one for name, one in both.items()} for both in (reference, ours))
            for name in sorted({*reference, *ours}):
                # Descriptions of table columns are documentation, which changes with the version.
                if not (self.has_other_descriptions and (key, name) == ("columnDefinitions", "description")):
                    yield from self.values(reference.get(name, ABSENT), ours.get(name, ABSENT), f"{path}.{name}", name)
        elif isinstance(reference, list) and isinstance(ours, list) and len(reference) == len(ours):
            for index, pair in enumerate(zip(reference, ours)):
                yield from self.values(*pair, f"{path}[{index}]", key)
        elif self.scalar(reference, key) != self.scalar(ours, key):
            yield self.mask(f"{path}: expected {brief(self.scalar(reference, key))}, got {brief(self.scalar(ours, key))}")

    def causes(self, status):
        result = []
        for cause in status.get("details", {}).get("causes", []):
            message = cause.get("message", "").split("\n")[0]
            if not self.is_exact:
                message = re.sub(r"^(\w+ value): (\[\]|\{\})", r"\1: null", message)
                message = GO_VALUE.sub(r"\1: {...}\2", message)
            result.append(self.mask(f"{cause.get('field', '')}: {message}"))
        return result

    def lists(self, what, reference, ours):
        """Compares causes or warnings as sets: kube-apiserver repeats some, and orders others by map iteration."""
        found = list(set_differences(what, reference, ours))
        if self.is_exact and not found and reference != ours:
            pairs = zip([*reference, "nothing"], [*ours, "nothing"])
            expected, got = next(pair for pair in pairs if pair[0] != pair[1])
            found.append(f"{'order' if len(reference) == len(ours) else 'repetition'} of {what}s: expected {expected[:150]}; got {got[:150]}")
        return found

    def summary(self, code, body):
        return f"{code} {abridged(self.mask(body.get('message', '')))}".strip() if code >= 400 else str(code)

    def responses(self, responses, bodies):
        """The differences between two responses with their decoded bodies, one line each."""
        (reference, ours), codes = bodies, [response.code for response in responses]
        causes = [self.causes(body) if code >= 400 else [] for code, body in zip(codes, bodies)]
        if codes[0] == codes[1] or (422 in codes and min(codes) < 300):
            found = self.lists("cause", *causes)
            if found and len(causes[0]) == len(causes[1]) == 1 and is_reordered(causes[0][0], causes[1][0]):
                return ["order of members in the quoted result of a patch"]
            if found:
                return found
        if codes[0] != codes[1]:
            return [f"expected {self.summary(codes[0], reference)}; got {self.summary(codes[1], ours)}"]
        found = self.lists("warning", *([self.mask(text) for text in response.warnings] for response in responses))
        if causes[0]:
            reference, ours = ({**body, "message": "", "details": {**body["details"], "causes": []}} for body in bodies)
        return found + list(self.values(reference, ours))

    def differ_only_in_wording(self, responses, bodies):
        """Whether the codes agree, and either the objects, or the reasons of the refusals and the reasons and fields of their causes."""
        def outline(status):
            causes = status.get("details", {}).get("causes", [])
            return status.get("reason"), {(cause.get("reason"), self.mask(cause.get("field", ""))) for cause in causes}

        if responses[0].code != responses[1].code:
            return False
        return outline(bodies[0]) == outline(bodies[1]) if responses[0].code >= 400 else not any(self.values(*bodies))
