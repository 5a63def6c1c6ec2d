"""Counts agreement, and sorts differences into known and unexplained ones."""

import collections
import json
import os
import re
from dataclasses import dataclass


@dataclass(frozen=True)
class Known:
    category: str
    reason: str
    patterns: tuple


def read_known():
    """Parses `known_differences.txt`, which documents its own syntax."""
    with open(os.path.join(os.path.dirname(__file__), "known_differences.txt")) as file:
        lines = [line.rstrip("\n") for line in file if line.strip() and not line.startswith("#")]
    entries = []
    for line in lines:
        if line.startswith(" "):
            pattern, _, condition = line.strip().partition("  if  ")
            entries[-1][2].append((re.compile(pattern), re.compile(condition)))
        else:
            entries.append((*line.split(": ", 1), []))
    return [Known(category, reason, tuple(patterns)) for category, reason, patterns in entries]


def signature(line):
    """Groups differences that probably have one cause: no values, and only the end of the field path."""
    line = re.sub(r'(?<=[ \[])(\\?"(?:[^"\\]|\\[^"])*\\?"|\[.*?\](?=:)|-?\d+\b)', "_", line)
    line = re.sub(r"\[[^\]]*\]", "", re.sub(r"k:\{.*?\}", "k", line))
    return re.sub(r"[\w.:/-]*\.([\w:-]+\.[\w:-]+)", r"\1", line)[:110]


class Report:
    def __init__(self, log, comparison):
        self.known = read_known()
        self.log, self.comparison = log, comparison
        self.requests = self.identical = self.failed = self.agreeing = self.unexplained_acceptance = 0
        self.codes, self.explained, self.categories = (collections.Counter() for _ in range(3))
        self.unexplained = {}

    def explain(self, line, context):
        for one in self.known:
            if any(pattern.search(line) and condition.search(context) for pattern, condition in one.patterns):
                return one
        return None

    def count(self, code):
        self.requests += 1
        self.codes[code] += 1

    def record(self, sequence, label, code, differences, request):
        self.count(code)
        self.identical += not differences
        context = json.dumps(request) if differences else ""
        reasons = {line: self.explain(f"{label}: {line}", context) for line in differences}
        unexplained = [line for line, reason in reasons.items() if not reason]
        is_upstreams = [not reason or reason.category != "vendor" for reason in reasons.values()]
        self.agreeing += request.get("is_wording", False) or not any(is_upstreams)
        self.explained.update({reason for reason in reasons.values() if reason})
        if unexplained:
            self.failed += 1
            self.unexplained_acceptance += len({code < 300 for code in request.get("codes", [])}) > 1
        elif differences:
            self.categories[min(reason.category for reason in reasons.values())] += 1
        for key, line in {signature(line): line for line in unexplained}.items():
            self.unexplained.setdefault(key, []).append((sequence, f"{label}: {line}"))
        if unexplained and self.log:
            print(json.dumps({"sequence": sequence, "label": label, "differences": unexplained, **request}), file=self.log, flush=True)

    def print(self):
        for examples in sorted(self.unexplained.values(), key=len, reverse=True):
            sequence, line = examples[0]
            print(f"UNEXPLAINED {len(examples)}x, first in sequence {sequence}: {line}")
        for known, count in self.explained.most_common():
            print(f"known {count}x, {known.category}: {known.reason}")
        print("status codes of kube-apiserver:", ", ".join(f"{code}: {count}" for code, count in sorted(self.codes.items())))

        def share(count):
            return f"{count} ({100 * count / max(1, self.requests):.2f}%)"

        known = "".join(f", {share(count)} {category}" for category, count in sorted(self.categories.items()))
        print(f"{self.requests} requests: {share(self.identical)} identical{known}, {share(self.failed)} unexplained")
        print(f"{share(self.agreeing)} agree in codes, causes and objects; {self.unexplained_acceptance} unexplained differences in acceptance")
