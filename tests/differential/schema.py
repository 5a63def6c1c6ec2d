"""Mainstay's schema table, restricted to the fields that the reference server knows, with its enums."""

import functools
import os
import re
from dataclasses import dataclass, field

JSON_SCHEMA = "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.JSONSchemaProps"
NOT_EDITED = re.compile(r"JSONSchemaProps$|schemaor|double")


@dataclass
class Field:
    name: str
    kind: str
    """A scalar's word, a type's name, `[...]kind` for a list or `{...}kind` for a map."""
    numbers: list
    """The protobuf number, after those of the messages that JSON inlines."""
    required: bool
    merge_key: str
    enum: list = field(default_factory=list)


@functools.cache
def element(kind):
    """The kind of a list's elements or a map's values."""
    return re.sub(r"^(\[[^\]]*\]|\{[^}]*\})", "", kind)


def innermost(kind):
    return re.sub(r"^(\[[^\]]*\]|\{[^}]*\})+", "", kind)


def contains(releases, minor):
    """Whether a range such as `1.35-` has release 1.`minor`."""
    first, dash, last = releases.replace("1.", "").partition("-")
    return bool(dash) and int(first or minor) <= minor <= int(last or minor)


class Schema:
    def __init__(self, directory, minor):
        self.minor = minor
        self.types, self.kinds = {}, {}
        with open(os.path.join(directory, "table.txt")) as file:
            self.read(file.read().splitlines())
        # Edits stay at the top of a CRD's schema, whose type is recursive.
        self.types[JSON_SCHEMA] = {name: one for name, one in self.types[JSON_SCHEMA].items() if not NOT_EDITED.search(one.kind)}
        # A kube-apiserver that emulates an older release still publishes its own fields.
        with open(os.path.join(directory, "lifetimes.txt")) as file:
            for owner, name, fact, releases, *kind in map(str.split, file.read().splitlines()[1:]):
                if fact == "exists" and not contains(releases, minor):
                    del self.types[owner][name]
                elif fact == "holds" and contains(releases, minor):
                    self.types[owner][name].kind = kind[0]

    def read(self, lines):
        for line in lines:
            if not line.strip() or line.startswith("#"):
                continue
            name, *words = line.split()
            settings = dict(word.split("=", 1) for word in words if "=" in word)
            if not line.startswith(" "):
                fields = self.types.setdefault(name, {})
                if "kind" in settings:
                    self.kinds[settings["kind"].lstrip("/")] = name
                continue
            numbers = [int(n) for word in words[1:] if word[0] == "#" for n in word[1:].split(".")]
            fields[name] = Field(name, words[0], numbers, "required" in words, settings.get("key", ""))

    def type_of(self, api_version, kind):
        return self.kinds[f"{api_version}/{kind}"]

    def restrict_to(self, definitions):
        """Drops the fields that these OpenAPI v3 definitions lack, and takes over their enums."""
        for name, definition in definitions.items():
            properties = definition.get("properties", {})
            if name not in self.types:
                continue
            self.types[name] = {key: one for key, one in self.types[name].items() if key in properties}
            for key, one in self.types[name].items():
                one.enum = properties[key].get("enum") or properties[key].get("items", {}).get("enum", [])

    @functools.cache
    def size(self, kind):
        """The number of scalar fields in and below a kind."""
        fields = self.types.get(innermost(kind))
        return 1 if not fields else sum(self.size(one.kind) for one in fields.values())
