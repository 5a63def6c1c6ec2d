"""The tables of types. They have the types and fields of all releases, so that a stored object stays whole in any."""

import json
import re
from dataclasses import dataclass, replace
from functools import cache

from . import resources
from .api_types import BYTE, META, SCALARS, Field, constants_of, fields_of, model_name, reachable
from .go_source import Reference, tag_values
from .release import BY_HAND, Release, merged_order, span
from .resources import Kind

# What is sent and received besides the kinds of resources.
META_KINDS = {
    **{Reference(META, name): Kind("", "v1", name) for name in (
        "APIGroup", "APIGroupList", "APIResourceList", "APIVersions", "DeleteOptions", "Status", "WatchEvent",
    )},
    **{Reference(META, name): Kind("meta.k8s.io", "v1", name) for name in ("PartialObjectMetadata", "PartialObjectMetadataList")},
}
VERSION = Reference("k8s.io/apimachinery/pkg/version", "Info")


@dataclass
class Type:
    reference: Reference
    kind: Kind | None
    versions: dict[Release, dict[str, Field]]
    """Its fields in each release."""

    @property
    def name(self) -> str:
        return model_name(self.reference)

    @property
    def releases(self) -> list[Release]:
        return sorted(self.versions, key=lambda release: release.minor)

    @property
    def fields(self) -> dict[str, dict[Release, Field]]:
        """In the order of their declaration, each in the releases that have it."""
        names = merged_order(list(self.versions[release]) for release in reversed(self.releases))
        return {name: {one: self.versions[one][name] for one in self.releases if name in self.versions[one]} for name in names}


@cache
def all_types(releases: tuple[Release, ...]) -> list[Type]:
    types: dict[Reference, Type] = {}
    for release, served in resources.by_release(releases).items():
        kinds = [kind for one in served for kind in (one.kind, *(sub.kind for sub in one.subresources)) if not kind.name.endswith("Options")]
        kinds += [Kind(one.kind.group, one.kind.version, f"{one.kind.name}List") for one in served if "list" in one.verbs]
        roots = {**META_KINDS, **{kind.reference: kind for kind in kinds}}
        for reference in reachable(release, [*roots, VERSION]):
            own = types.setdefault(reference, Type(reference, None, {}))
            own.kind = roots.get(reference, own.kind)
            own.versions[release] = fields_of(release, reference)
    # Where a field has come to hold another struct, the table reads older objects with the new one, which therefore
    # has the fields of the old one in those releases.
    waiting = list(types.values())
    while waiting:
        for history in waiting.pop().fields.values():
            held = newest(history).struct
            for release, field in history.items():
                if held and field.struct and release not in types[held].versions:
                    types[held].versions[release] = fields_of(release, field.struct)
                    waiting.append(types[held])
    return sorted(types.values(), key=lambda one: one.name)


def newest(history: dict[Release, Field]) -> Field:
    *_, field = history.values()
    return field


def leading(releases: list[Release]) -> Release:
    """The release whose encoding and merging the table has: the newest that a real server can confirm."""
    return next((one for one in reversed(releases) if one.has_server), releases[-1])


def in_table(history: dict[Release, Field]) -> Field:
    """It holds the newest struct, which has the fields of the older ones."""
    return replace(history[leading(list(history))], element=newest(history).element)


def kind_of(field: Field) -> str:
    """The table's word for what a field holds."""
    containers = field.containers[:-1] if field.element == BYTE else field.containers
    tags = [*field.member.tags, *(tag for alias in field.aliases for tag in alias.tags)]
    list_type = "".join(tag_values(tags, "listType")[:1])
    keys = {"set": "set", "map": ",".join(tag_values(tags, "listMapKey"))}.get(list_type, "")
    outer = {"[]": f"[{keys}]", "map": "{atomic}" if "atomic" in tag_values(tags, "mapType") else "{}"}
    words = [outer[one] if depth == 0 else one.replace("map", "{}") for depth, one in enumerate(containers)]
    return "".join(words) + ("bytes" if field.element == BYTE else SCALARS.get(field.element) or model_name(field.element))


def how_written(field: Field) -> tuple[bool, bool]:
    """Whether Go holds it by value, and whether it writes a zero."""
    writes_zero = not {"omitempty", "omitzero"} & {*field.json_options}
    is_scalar = not field.containers or (field.is_required and kind_of(field) == "bytes")
    return is_scalar and not field.is_pointer and "omitzero" not in field.json_options, writes_zero


def field_line(owner: Type, history: dict[Release, Field]) -> str:
    field = in_table(history)
    is_value, writes_zero = how_written(field)
    path = f"{owner.name}.{field.name}"
    if path in BY_HAND["fields"]["not_written"]:
        is_value = writes_zero = False
    writes_zero = writes_zero or path in BY_HAND["fields"]["kept_empty"]
    # Later releases must not show a field that has been removed, so it is not written when it is absent.
    if owner.releases[-1] not in history:
        is_value, writes_zero = is_value and not field.struct and not writes_zero, False
    strategies = field.member.struct_tags.get("patchStrategy", "").split(",")
    key = field.member.struct_tags.get("patchMergeKey")
    words = {
        "#" + ".".join(map(str, field.numbers)): bool(field.numbers),
        "required": field.is_required,
        "value": is_value,
        "always": writes_zero and not field.is_required,
        "omitted": not writes_zero and field.is_required,
        "merge": "merge" in strategies,
        "retainKeys": "retainKeys" in strategies,
        f"key={key}": bool(key),
    }
    return " ".join(["", field.name, kind_of(field), *(word for word, applies in words.items() if applies)])


def is_atomic(release: Release, own: Type) -> bool:
    declaration = release.declaration(own.reference)
    return declaration is not None and "atomic" in tag_values(declaration.tags, "structType")


def table_lines(releases: tuple[Release, ...]) -> list[str]:
    lines = []
    for own in all_types(releases):
        release = leading([one for one in own.releases if one.declaration(own.reference)])
        lines.append(" ".join([own.name, *(["atomic"] if is_atomic(release, own) else []), *([f"kind={own.kind}"] if own.kind else [])]))
        lines += [field_line(own, own.fields[name]) for name in sorted(own.fields)]
    return lines


def lifetime_lines(releases: tuple[Release, ...]) -> list[str]:
    lines = []
    for own in all_types(releases):
        for name, history in sorted(own.fields.items()):
            present = list(history)
            for kind in merged_order([[kind_of(one) for one in history.values() if kind_of(one) != kind_of(in_table(history))]]):
                lines.append(f"{own.name} {name} holds {span([one for one in present if kind_of(history[one]) == kind], present)} {kind}")
            required = [release for release in present if history[release].is_required]
            if present != own.releases:
                lines.append(f"{own.name} {name} exists {span(present, own.releases)}")
            if required and required != present:
                lines.append(f"{own.name} {name} required {span(required, present)}")
    return lines


def differences(releases: tuple[Release, ...]) -> list[str]:
    """Where a release writes or merges a type in another way than the table, which has one way for all."""
    def traits(field: Field) -> str:
        strategy = field.member.struct_tags.get("patchStrategy")
        return f"{kind_of(replace(field, element=BYTE))} {field.numbers} {how_written(field)} {strategy}"

    lines = []
    for own in all_types(releases):
        declaring = [one for one in own.releases if one.declaration(own.reference)]
        differing = {own.name: [one for one in declaring if is_atomic(one, own) != is_atomic(leading(declaring), own)]}
        for name, history in own.fields.items():
            differing[f"{own.name}.{name}"] = [one for one, field in history.items() if traits(field) != traits(in_table(history))]
        lines += [f"{name} is written or merged in another way in {', '.join(map(str, some))}" for name, some in differing.items() if some]
    return lines


def published_lines(releases: tuple[Release, ...]) -> list[str]:
    lines = []
    for own in all_types(releases):
        for name, history in sorted(own.fields.items()):
            for keyword in ("default", "enum"):
                values = {release: published(release, field, keyword) for release, field in history.items()}
                for value in merged_order([[one for one in values.values() if one]]):
                    stating = [release for release in history if values[release] == value]
                    lines.append(f"{own.name} {name} {keyword} {span(stating, list(history))} {value}")
    return lines


def published(release: Release, field: Field, keyword: str) -> str:
    """The default or the values that OpenAPI states for a field, as JSON, or nothing."""
    if keyword == "enum":
        is_enum = any(re.fullmatch(r"(.*k8s:)?enum", tag) for alias in field.aliases for tag in alias.tags)
        values = sorted({*constants_of(release, field).values()}) if is_enum else []
        return json.dumps(values, separators=(",", ":")) if values else ""
    default = "".join(tag_values(field.member.tags, "default"))
    if constant := re.fullmatch(r"ref\((\w+)\)", default):
        return json.dumps(constants_of(release, field)[constant[1]])
    return default


def order_lines(releases: tuple[Release, ...]) -> list[str]:
    lines = []
    for own in all_types(releases):
        numbered = {name: newest(history).numbers for name, history in own.fields.items() if newest(history).numbers}
        if list(numbered.values()) != sorted(numbered.values()):
            lines.append(" ".join([own.name, *numbered]))
    return lines


def go_name(field: Field) -> str:
    """The embedded structs that hold it and, if it is a named one, its type."""
    expression = field.member.type
    wrappers = "".join(one.replace("map", f"map[{expression.key}]") for one in expression.wrappers if one != "*")
    named = f"{wrappers}{expression.target}" if field.aliases or (expression.key and expression.key.package) else ""
    return f"{'.'.join(field.inlined_in)}/{named}" if field.inlined_in else named


def go_name_lines(releases: tuple[Release, ...]) -> list[str]:
    lines = []
    for own in all_types(releases):
        names = {name: go_name(newest(history)) for name, history in own.fields.items()}
        if words := [f"{name}={go}" for name, go in names.items() if go and go != "TypeMeta/"]:
            lines.append(" ".join([own.name, *words]))
    return lines
