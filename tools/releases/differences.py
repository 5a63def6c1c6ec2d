#!/usr/bin/env python3
"""Writes `additions.txt` and `lifetimes.txt` of the schema table, which say how other releases differ from `table.txt`.

apiserver/machinery/src/schema/README.md says where the inputs come from.
"""

import argparse
import json
import re
from pathlib import Path
from typing import Any

Definitions = dict[str, dict[str, Any]]

SCHEMA = Path(__file__).resolve().parents[2] / "apiserver/machinery/src/schema"
PREFIX = "io.k8s.api."
SCALARS = {"Time": "time", "MicroTime": "microtime", "Quantity": "quantity", "IntOrString": "intorstring", "RawExtension": "any"}
GO_FIELD = re.compile(r'^\t(?:\w+ +)?(\*?)\S+ +`(?=.*json:"(\w+)([^"]*)").*protobuf:"\w+,(\d+)', re.MULTILINE)


def read_table() -> dict[str, set[str]]:
    """The names of the fields of each type in `table.txt`."""
    types: dict[str, set[str]] = {}
    fields: set[str] = set()
    for line in (SCHEMA / "table.txt").read_text().splitlines()[1:]:
        if line.startswith(" "):
            fields.add(line.split()[0])
        else:
            fields = types.setdefault(line.split()[0], set())
    return types


def kind_of(schema: dict[str, Any]) -> str:
    """A field's kind in the words of the table."""
    if "$ref" in schema:
        name: str = schema["$ref"].rsplit("/", 1)[1]
        return SCALARS.get(name.rsplit(".", 1)[1], name)
    word = schema["type"][0] if isinstance(schema["type"], list) else schema["type"]
    if word == "array":
        keys = "set" if schema.get("x-kubernetes-list-type") == "set" else ",".join(schema.get("x-kubernetes-list-map-keys", []))
        return f"[{keys}]{kind_of(schema['items'])}"
    if word == "object":
        return f"{{{'atomic' if schema.get('x-kubernetes-map-type') == 'atomic' else ''}}}{kind_of(schema['additionalProperties'])}"
    if word == "string":
        return "bytes" if schema.get("format") == "byte" else "string"
    return "bool" if word == "boolean" else str(schema["format"])


def go_fields(api: Path, type_name: str) -> dict[str, tuple[bool, bool, str]]:
    """For each field: whether it is a pointer, whether it is omitted when empty, and its protobuf number."""
    *package, name = type_name.removeprefix(PREFIX).split(".")
    source = "".join(file.read_text() for file in sorted(api.joinpath(*package).glob("types*.go")))
    body = re.search(rf"^type {name} struct ?\{{(?:\}}|.*?^\}})", source, re.MULTILINE | re.DOTALL)
    if not body:
        raise SystemExit(f"{api} has no type {type_name}")
    return {field: (bool(star), "omit" in options, number) for star, field, options, number in GO_FIELD.findall(body[0])}


def field_line(api: Path, type_name: str, definition: dict[str, Any], name: str, is_new_type: bool) -> str:
    schema = definition["properties"][name]
    kind = kind_of(schema)
    if name in ("apiVersion", "kind") and "x-kubernetes-group-version-kind" in definition:
        return f" {name} string value"
    is_pointer, is_omitted, number = go_fields(api, type_name)[name]
    is_required = name in definition.get("required", [])
    strategies = schema.get("x-kubernetes-patch-strategy", "").split(",")
    # A field that is added to a type must not be written when it is absent, or older releases would show it.
    words = {
        "required": is_required,
        "value": is_new_type and not is_pointer and kind[0] not in "[{",
        "always": is_new_type and not is_required and not is_omitted,
        "omitted": is_required and (is_omitted or not is_new_type),
        "merge": "merge" in strategies,
        "retainKeys": "retainKeys" in strategies,
        f"key={schema.get('x-kubernetes-patch-merge-key')}": "x-kubernetes-patch-merge-key" in schema,
    }
    return " ".join(["", name, kind, f"#{number}", *(word for word, applies in words.items() if applies)])


def additions(table: dict[str, set[str]], newer: Definitions, api: Path) -> list[str]:
    """The fields that the table lacks, the kinds of `resources.txt` that it lacks, and the types that those hold."""
    rows = [line.split() for line in (SCHEMA / "resources.txt").read_text().splitlines()[1:] if line[:1] not in " #"]
    served = {f"{row[0]}/{row[2]}{suffix}" for row in rows for suffix in ("", "List")}
    kinds = {
        name: "{group}/{version}/{kind}".format(**definition["x-kubernetes-group-version-kind"][0])
        for name, definition in newer.items() if "x-kubernetes-group-version-kind" in definition
    }
    waiting = [name for name in newer if name in table or kinds.get(name) in served]
    found: dict[str, list[str]] = {}
    while waiting:
        name = waiting.pop()
        if name in found:
            continue
        definition, is_new = newer[name], name not in table
        names = sorted(definition.get("properties", {}).keys() - table.get(name, set()))
        if names:
            numbered = {*go_fields(api, name), "apiVersion", "kind"}
            for field in sorted({*names} - numbered):
                print(f"left out, because the checkout lacks it: {name}.{field}")
            names = [field for field in names if field in numbered]
        lines = [field_line(api, name, definition, field, is_new) for field in names]
        words = [name]
        if is_new and definition.get("x-kubernetes-map-type") == "atomic":
            words.append("atomic")
        if is_new and name in kinds:
            words.append(f"kind={kinds[name]}")
        found[name] = [" ".join(words), *lines] if lines or is_new else []
        waiting += re.findall(r"io\.k8s\.\S+", "\n".join(lines))
    return [line for name in sorted(found) for line in found[name]]


def span(minors: list[int], all_minors: list[int]) -> str:
    """`1.35-1.36`, without the ends that are those of all releases, or `never`."""
    if not minors:
        return "never"
    return "-".join("" if minors[end] == all_minors[end] else f"1.{minors[end]}" for end in (0, -1))


def lifetimes(types: dict[str, set[str]], releases: dict[int, Definitions]) -> list[str]:
    """The fields that exist, or are required, in only some of the releases that have their type."""
    lines = []
    for name in sorted(types):
        minors = [minor for minor in sorted(releases) if name in releases[minor]]
        for field in sorted(types[name]):
            present = [minor for minor in minors if field in releases[minor][name].get("properties", {})]
            required = [minor for minor in present if field in releases[minor][name].get("required", [])]
            if present != minors:
                lines.append(f"{name} {field} exists {span(present, minors)}")
            if required and required != present:
                lines.append(f"{name} {field} required {span(required, present)}")
    return lines


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--schemas", type=Path, required=True, help="the directory kubernetes-json-schema of the package kubernetes-validate")
    parser.add_argument("--api", type=Path, required=True, help="a checkout of kubernetes/api at the newest release")
    parser.add_argument("minors", type=int, nargs="+", help="all releases, such as 34 35 36 37")
    options = parser.parse_args()
    releases: dict[int, Definitions] = {
        minor: json.loads((options.schemas / f"v1.{minor}.0-local/_definitions.json").read_text())["$defs"] for minor in options.minors
    }
    types = read_table()
    added = additions(types, releases[max(releases)], options.api)
    fields: set[str] = set()
    for line in added:
        if line.startswith(" "):
            fields.add(line.split()[0])
        else:
            fields = types.setdefault(line.split()[0], set())
    for file, title, lines in (
        ("additions.txt", f"the types and fields that table.txt lacks, up to kubernetes 1.{max(releases)}", added),
        ("lifetimes.txt", "the releases in which a field exists or is required, if not in all", lifetimes(types, releases)),
    ):
        (SCHEMA / file).write_text("\n".join([f"{title}; generated by tools/releases", *lines, ""]))


if __name__ == "__main__":
    main()
