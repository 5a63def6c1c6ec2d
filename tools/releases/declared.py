"""The validation rules that upstream declares in `+k8s:` tags."""

import re
from dataclasses import dataclass

from . import resources
from .api_types import BYTE, Field, constants_of, fields_of, model_name, reachable
from .go_source import Reference
from .release import BY_HAND, Release, condition, merged_order

STEP = re.compile(r"k8s:([\w-]+)(?:\((.*?)\))?(?:=\+|=|$)")
# These end the validation of a field if they fail, even while they are only alpha.
SHORT_CIRCUITS = {"optional", "required", "forbidden", "immutable", "update", "maxItems", "maxProperties"}
PLAIN = SHORT_CIRCUITS | {"format", "maxBytes", "maxLength", "maximum", "minimum", "monotonic", "neq"}
# These are read by the functions for lists and for whole structs.
STRUCTURAL = {
    "customUnique", "dependentForbidden", "dependentRequired", "listMapKey", "listType", "modeDiscriminator", "opaqueType",
    "unionDiscriminator", "unionMember", "unique", "zeroOrOneOfMember",
}
# These are for other generators, or refer to code that is written by hand.
UNRELATED = re.compile(r"customValidation|deprecated|(conversion|deepcopy|openapi|prerelease|validation)-.*")


@dataclass(frozen=True)
class Tag:
    """`+k8s:beta(since: "1.37")=+k8s:eachVal=+k8s:maxBytes=5` has one prefix, `eachVal`."""

    is_enforced: bool
    """Upstream runs alpha rules, and discards their errors."""
    prefixes: tuple[tuple[str, str], ...]
    name: str
    argument: str
    value: str


def parse_tag(text: str) -> Tag | None:
    text = text.partition(" #")[0].strip()
    steps, position = [], 0
    while found := STEP.match(text, position):
        steps.append((found[1], (found[2] or "").replace('"', "")))
        position = found.end()
    if not steps or UNRELATED.fullmatch(steps[-1][0]):
        return None
    prefixes = tuple(step for step in steps[:-1] if step[0] not in ("alpha", "beta"))
    return Tag(all(name != "alpha" for name, _ in steps), prefixes, *steps[-1], text[position:].strip('"'))


def tags_of(texts: list[str]) -> list[Tag]:
    return [tag for text in texts if (tag := parse_tag(text))]


def rule_words(release: Release, field: Field) -> list[str]:
    """The rules of a field's own tags and of its named type."""
    tags = tags_of(field.member.tags)
    for alias in field.aliases if not is_opaque(field) else []:
        is_of_items = bool(field.containers) and not (alias.underlying and alias.underlying.wrappers)
        within = (("eachVal", ""),) if is_of_items else ()
        tags += [Tag(tag.is_enforced, within + tag.prefixes, tag.name, tag.argument, tag.value) for tag in tags_of(alias.tags)]
    words = []
    for tag in tags:
        kinds = [name for name, _ in tag.prefixes]
        if tag.name in STRUCTURAL or "ifMode" in kinds or not (tag.is_enforced or (tag.name in SHORT_CIRCUITS and not kinds)):
            continue
        if tag.name == "enum":
            word = f"enum={'|'.join(sorted({*constants_of(release, field).values()}))}"
        elif tag.name in PLAIN and {*kinds} <= {"eachKey", "eachVal", "ifDisabled", "ifEnabled", "subfield"}:
            word = f"{tag.name}={tag.value}".removesuffix("=")
        else:
            raise SystemExit(f"{release}: the field {field.name} has a rule that the table has no word for: {tag}")
        # A field is dropped while its gate is off, and upstream allows one that is still there.
        if tag.name == "optional" or (tag.name == "forbidden" and "ifDisabled" in kinds):
            words.append("".join(f"{name}({argument}):" for name, argument in tag.prefixes if name == "subfield") + "optional")
        else:
            prefixes = "".join(f"{name}({argument}):".replace("()", "") for name, argument in tag.prefixes)
            words.append(f"{'' if tag.is_enforced else 'alpha:'}{prefixes}{word}")
    return merged_order([words])


def is_opaque(field: Field) -> bool:
    return any(tag.name == "opaqueType" for tag in tags_of(field.member.tags))


def list_words(field: Field) -> list[str]:
    """How the items of a list are identified, and the rules about that."""
    tags = tags_of([*field.member.tags, *(tag for alias in field.aliases for tag in alias.tags)])
    kinds = [tag for tag in tags if tag.name in ("listType", "unique") and tag.value != "atomic"]
    keys = [tag.value for tag in tags if tag.name == "listMapKey"]
    words = [f"keys={','.join(keys)}" if keys else "set"] if kinds else []
    if any(tag.is_enforced for tag in kinds) and all(tag.name != "customUnique" for tag in tags):
        words.append("unique")
    if items := [tag.prefixes[0][1].partition(": ")[2] for tag in tags if tag.name == "zeroOrOneOfMember" and tag.is_enforced]:
        words.append(f"atMostOneOf={'|'.join(items)}")
    return words


def struct_lines(fields: dict[str, Field]) -> list[str]:
    """The rules that relate several fields."""
    tags = [(name, tag) for name, field in fields.items() for tag in tags_of(field.member.tags) if tag.is_enforced]

    def named(kind: str) -> list[tuple[str, Tag]]:
        return [(name, tag) for name, tag in tags if tag.name == kind]

    lines = []
    if discriminator := named("unionDiscriminator"):
        members = [f"{tag.argument.partition(': ')[2] or fields[name].member.name}={name}" for name, tag in named("unionMember")]
        lines.append(f" - discriminated {discriminator[0][0]} {' '.join(members)}")
    elif named("unionMember"):
        lines.append(f" - oneOf {' '.join(name for name, _ in named('unionMember'))}")
    for mode, _ in named("modeDiscriminator"):
        for member in merged_order([[name for name, tag in tags if tag.prefixes and tag.prefixes[0][0] == "ifMode"]]):
            modes = [f"{tag.prefixes[0][1]}={tag.name}" for name, tag in tags if name == member and tag.prefixes and tag.prefixes[0][0] == "ifMode"]
            lines.append(f" - modes {mode} {member} {' '.join(modes)}")
    lines += [f" - requires {name} {tag.argument}" for name, tag in named("dependentRequired")]
    return lines + [f" - forbids {name} {tag.argument}" for name, tag in named("dependentForbidden")]


def shape(field: Field) -> str:
    if field.containers and field.element != BYTE:
        return "list" if field.containers[0] == "[]" else "map"
    return "pointer" if field.is_pointer else "struct" if field.struct else "value"


def can_fail(words: list[str]) -> bool:
    return any(not re.fullmatch(r"alpha:.*|(.*:)?optional|keys=.*|set", word) for word in words)


def field_lines(release: Release, field: Field, checked: set[Reference]) -> list[str]:
    """Nothing for a field in and below which no rule can fail. `checked` has the structs in which one can."""
    words = rule_words(release, field) + list_words(field)
    own = [word for word in words if not word.startswith("subfield(")]
    # These say nothing about a struct that is always there.
    own = [word for word in own if shape(field) != "struct" or word.removeprefix("alpha:") not in ("optional", "required")]
    if field.struct in checked and field.struct and not is_opaque(field):
        own.append(f"holds={model_name(field.struct)}")
    lines = [" ".join(["", field.name, shape(field), *own])] if can_fail(own) else []
    for name, inner in fields_of(release, field.struct).items() if field.struct else []:
        below = [word.removeprefix(f"subfield({name}):") for word in words if word.startswith(f"subfield({name}):")]
        lines += [" ".join(["", f"{field.name}.{name}", shape(inner), *below])] if can_fail(below) else []
    return lines


def lines_by_type(release: Release, kinds: list[Reference]) -> dict[str, list[str]]:
    structs = reachable(release, kinds)
    found: dict[Reference, list[str]] = {}
    # A struct has lines if one that it holds has any, so this repeats until nothing is added.
    while True:
        lines = {}
        for reference in structs:
            fields = fields_of(release, reference)
            lines[reference] = struct_lines(fields) + [line for one in fields.values() for line in field_lines(release, one, {*found})]
        before, found = found, {reference: own for reference, own in lines.items() if own}
        if found == before:
            return {model_name(reference): own for reference, own in found.items()}


def rule_lines(releases: tuple[Release, ...]) -> list[str]:
    by_release = {
        release: lines_by_type(release, [one.kind.reference for one in served if one.stored_as and "/api/" in one.kind.reference.package])
        for release, served in resources.by_release(releases).items() if release.minor >= BY_HAND["declared_rules"]["first_release"]
    }
    lines = []
    for name in sorted({name for types in by_release.values() for name in types}):
        lines.append(name)
        for line in merged_order(types.get(name, []) for types in by_release.values()):
            having = [release for release, types in by_release.items() if line in types.get(name, [])]
            lines.append(" ".join([line, *condition(having, list(by_release))]))
    return lines
