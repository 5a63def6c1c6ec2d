"""Random edits of objects, driven by the schema, and their expression as patches."""

import json
from dataclasses import dataclass
from typing import Any

from . import values
from .schema import element

OBJECT_META = "io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta"

# The metadata that edits touch, repeated by weight. Names and resource versions are the sequence's business.
EDITED_METADATA = ["labels"] * 4 + ["annotations"] * 6 + [
    "finalizers", "finalizers", "ownerReferences", "generation", "creationTimestamp", "deletionGracePeriodSeconds",
]


# Structures that are valid only with exactly one of these fields; `*` stands for all but the name.
UNIONS = {name: members[0].split() for name, members in values.pools("""
Volume VolumeProjection LifecycleHandler EnvVarSource DeviceAttribute IngressBackend ServiceBackendPort ContainerState = *
Probe = exec httpGet tcpSocket grpc
EnvFromSource = configMapRef secretRef
DownwardAPIVolumeFile = fieldRef resourceFieldRef
PodResourceClaim = resourceClaimName resourceClaimTemplateName
DeviceRequest = exactly firstAvailable
DeviceConstraint = matchAttribute distinctAttribute
CapacityRequestPolicy = validValues validRange
""").items()}
# Optional in the schema, but required by validation wherever they occur.
NEEDED = {"name", "image", "cel", "opaque"}


def clone(value):
    """A deep copy, several times faster than `copy.deepcopy`."""
    return json.loads(json.dumps(value))


@dataclass
class Edit:
    """One change at a path. It applies to either server's copy of an object."""

    action: str
    path: list
    value: Any = None

    def apply(self, root):
        owner = root
        try:
            for step in self.path[:-1]:
                owner = owner[step]
            last = self.path[-1]
            if self.action == "set":
                owner[last] = clone(self.value)
            elif self.action == "remove":
                del owner[last]
            elif self.action == "append":
                owner[last].append(clone(self.value))
            else:
                owner.append(clone(owner[last]))
        except (KeyError, IndexError, TypeError, AttributeError):
            pass  # The copies differ, which the comparison has reported.


def edited(root, edits):
    root = clone(root)
    for edit in edits:
        edit.apply(root)
    return root


class Generator:
    """Draws values and edits. `hostility` is the probability of a suspicious scalar."""

    def __init__(self, schema, random, hostility):
        self.schema, self.random, self.hostility = schema, random, hostility

    def chance(self, probability):
        return self.random.random() < probability

    def pick(self, plausible, suspicious):
        return self.random.choice(suspicious if self.chance(self.hostility) else plausible)

    @staticmethod
    def pool(pools, owner, field, default):
        return pools.get(f"{owner.rsplit('.', 1)[-1]}.{field.name}") or pools.get(field.name) or default

    def fields(self, type_name):
        fields = self.schema.types[type_name]
        if type_name == OBJECT_META:
            return [fields[name] for name in EDITED_METADATA]
        is_kind = "metadata" in fields
        return [one for one in fields.values() if not (is_kind and one.name in ("kind", "apiVersion"))]

    def entry(self, owner, field, kind):
        if field.name == "annotations":
            key = self.pick(list(values.ANNOTATIONS), values.SUSPICIOUS_STRINGS)
            return key, self.random.choice(values.ANNOTATIONS.get(key, values.NAMES))
        key = self.pick(self.pool(values.MAP_KEYS, owner, field, values.NAMES), values.SUSPICIOUS_STRINGS)
        return key, self.value(owner, field, element(kind))

    def value(self, owner, field, kind):
        if kind[0] in "[{":
            count = self.pick([1, 1, 1, 1, 1, 2, 2, 3], [0, 1, 2])
            if self.schema.size(kind) < 6 and self.chance(self.hostility / 10):
                count = self.random.choice([9, 21, 33, 65])
            if kind[0] == "[":
                return [self.value(owner, field, element(kind)) for _ in range(count)]
            return dict(self.entry(owner, field, kind) for _ in range(count))
        if kind in self.schema.types:
            return self.structure(kind)
        return self.scalar(owner, field, kind)

    def structure(self, type_name):
        fields = self.fields(type_name)
        optional = min(0.55, self.random.choice([1.2, 1.2, 3]) / max(1, len(fields)))
        members = [] if self.chance(self.hostility / 2) else UNIONS.get(type_name.rsplit(".", 1)[-1], [])
        if members == ["*"]:
            members = [one.name for one in fields if one.name != "name" or len(fields) == 2]
        member = self.random.choice(members or [None])

        def is_set(one):
            if one.name in members:
                return one.name == member
            return self.chance(1 - self.hostility / 2 if one.required or one.name in NEEDED else optional)

        return {one.name: self.value(type_name, one, one.kind) for one in fields if is_set(one)}

    def scalar(self, owner, field, kind):
        if kind == "string":
            return self.pick(field.enum or self.pool(values.STRINGS, owner, field, values.NAMES), values.SUSPICIOUS_STRINGS)
        if kind in ("int32", "int64"):
            return self.pick(self.pool(values.NUMBERS, owner, field, values.SMALL_NUMBERS), values.SUSPICIOUS_NUMBERS)
        if kind in ("time", "microtime"):
            return self.random.choice(values.TIMES) + (".000006Z" if kind == "microtime" else "Z")
        return self.pick(*{
            "bool": ([True, False], [True, False]),
            "bytes": (values.BYTES, values.BYTES),
            "quantity": (values.QUANTITIES, values.SUSPICIOUS_QUANTITIES),
            "intorstring": (values.INTS_OR_STRINGS, values.SUSPICIOUS_INTS_OR_STRINGS),
            "any": (values.ANY, values.SUSPICIOUS_ANY),
        }[kind])

    def edit_structure(self, type_name, current, path, fields=None):
        fields = fields or self.fields(type_name)
        if not fields:
            return Edit("remove", path)
        weights = [
            (1 if one.name == "metadata" else self.schema.size(one.kind) ** 0.5) * (2 if one.name in current else 1)
            for one in fields
        ]
        one = self.random.choices(fields, weights)[0]
        return self.edit_value(type_name, one, one.kind, current.get(one.name), [*path, one.name])

    def edit_value(self, owner, field, kind, current, path):
        is_container = isinstance(current, (list, dict)) and kind != "any"
        if current is not None and path != ["metadata"] and self.chance(0.04 if is_container else 0.25):
            return Edit("remove", path)
        if not is_container:
            return Edit("set", path, self.value(owner, field, kind))
        if kind[0] == "[":
            if not current or self.chance(0.25):
                return Edit("append", path, self.value(owner, field, element(kind)))
            index = self.random.randrange(len(current))
            if self.chance(0.04):
                return Edit("duplicate", [*path, index])
            return self.edit_value(owner, field, element(kind), current[index], [*path, index])
        if kind[0] == "{":
            if current and self.chance(0.4):
                key = self.random.choice(sorted(current))
                return self.edit_value(owner, field, element(kind), current[key], [*path, key])
            key, value = self.entry(owner, field, kind)
            return Edit("set", [*path, key], value)
        return self.edit_structure(kind, current, path)

    def edits(self, type_name, current, count, focus=()):
        """`count` edits, mostly below the path `focus`; without one, mostly outside the status."""
        current, result = clone(current), []
        for _ in range(count):
            if focus and self.chance(0.85):
                edit = self.edit_below(type_name, current, focus)
            else:
                fields = [one for one in self.fields(type_name) if one.name != "status" or self.chance(0.05)]
                edit = self.edit_structure(type_name, current, [], fields)
            edit.apply(current)
            result.append(edit)
        return result

    def malformed_edit(self, current):
        """Sets a null, a value of another type or an unknown field somewhere outside the object's identity."""
        path, value = [], {key: one for key, one in current.items() if key not in ("apiVersion", "kind", "metadata")}
        while value and isinstance(value, (dict, list)) and (not path or self.chance(0.8)):
            path.append(self.random.choice(sorted(value) if isinstance(value, dict) else range(len(value))))
            value = value[path[-1]]
        if not path or (isinstance(value, dict) and self.chance(0.5)):
            return Edit("set", [*path, "unknown"], "a")
        return Edit("set", path, self.random.choice([None, None, None, "a", 1, 1.5, True, [], {}]))

    def edit_below(self, type_name, current, focus):
        path = []
        for step in focus:
            owner, field = type_name, self.schema.types[type_name][step]
            kind, current = field.kind, current.get(step)
            path.append(step)
            if current is None or step == focus[-1]:
                break
            if isinstance(current, list) and current:
                path.append(self.random.randrange(len(current)))
                kind, current = element(kind), current[path[-1]]
            if not isinstance(current, dict):
                break
            type_name = kind
        return self.edit_value(owner, field, kind, current, path)


def merge_patch(old, new):
    """RFC 7386."""
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return new
    patch = {key: None for key in old if key not in new}
    patch.update({key: merge_patch(old.get(key), value) for key, value in new.items() if old.get(key) != value})
    return patch


def json_patch(old, new, path=""):
    """RFC 6902."""
    if old == new:
        return []
    if isinstance(old, list) and isinstance(new, list) and len(old) <= len(new):
        changes = [op for index, one in enumerate(old) for op in json_patch(one, new[index], f"{path}/{index}")]
        return changes + [{"op": "add", "path": f"{path}/-", "value": one} for one in new[len(old):]]
    if not (isinstance(old, dict) and isinstance(new, dict)):
        return [{"op": "replace", "path": path, "value": new}]
    operations = []
    for key in sorted({*old, *new}):
        at = f"{path}/{key.replace('~', '~0').replace('/', '~1')}"
        if key not in new:
            operations.append({"op": "remove", "path": at})
        elif key not in old:
            operations.append({"op": "add", "path": at, "value": new[key]})
        else:
            operations += json_patch(old[key], new[key], at)
    return operations


def strategic_patch(schema, type_name, old, new):
    """A strategic merge patch as kubectl makes it, with `$patch: delete` and `$setElementOrder`."""
    patch = merge_patch(old, new)
    for name, one in schema.types[type_name].items():
        before, after, key = old.get(name), new.get(name), one.merge_key
        if name not in patch or not before or not after:
            continue
        if one.kind in schema.types:
            patch[name] = strategic_patch(schema, one.kind, before, after)
        elif key and all(key in item for item in before + after):
            known, wanted = {item[key]: item for item in before}, {item[key]: item for item in after}
            patch[f"$setElementOrder/{name}"] = [{key: value} for value in wanted]
            patch[name] = [
                {**strategic_patch(schema, element(one.kind), known.get(value, {}), item), key: value}
                for value, item in wanted.items() if known.get(value) != item
            ] + [{key: value, "$patch": "delete"} for value in known if value not in wanted]
    return patch
