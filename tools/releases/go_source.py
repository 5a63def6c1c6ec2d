"""Reads the type declarations of Go packages, with their comment tags. It relies on the layout that gofmt gives them."""

import re
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

IMPORT = re.compile(r'^(?:import |\t)(?:(\w+) )?"([\w./-]+)"$', re.MULTILINE)
TYPE = re.compile(r"^type (\w+) (= )?(.+?)\s*(?://.*)?$")
MEMBER = re.compile(r"^\t(?:(\w+) +)?([^\s`]+) +`(.*?)`")
# `Name Type = value` or `Name = Type(value)`
CONSTANT = re.compile(r'^(?:const |\t)(\w+) +(?:(\w+) += |= (\w+)\()(".*?"|[\w.]+)')
STRUCT_TAG = re.compile(r'(\w+):"(.*?)"')


@dataclass(frozen=True)
class Reference:
    """A named type. Predeclared types have no package."""

    package: str
    name: str

    def __str__(self) -> str:
        """As Go's errors name it: `v1.Pod`."""
        return f"{self.package.rpartition('/')[2]}.{self.name}".lstrip(".")


@dataclass(frozen=True)
class Expression:
    """A type as a declaration writes it: any number of `*`, `[]` and `map[KEY]` before a name."""

    wrappers: tuple[str, ...]
    target: Reference
    key: Reference | None
    """The type of the keys of its first map."""


@dataclass
class Member:
    """A field of a struct."""

    name: str
    """Empty if it is embedded."""
    type: Expression
    struct_tags: dict[str, str]
    tags: list[str]
    """The comment lines above it that begin with a plus sign, without that sign."""


@dataclass
class Declaration:
    tags: list[str]
    is_alias: bool
    """It is only another name of the underlying type."""
    underlying: Expression | None = None
    """Absent for a struct."""
    members: list[Member] = field(default_factory=list)
    constants: dict[str, str | Reference] = field(default_factory=dict)
    """The constants of this type by their names: a string, or another constant."""


def tag_values(tags: list[str], name: str) -> list[str]:
    """The value of each tag `name=value`, and an empty one for a bare `name`."""
    return [value.strip() for key, _, value in (tag.partition("=") for tag in tags) if key.strip() == name]


def tags_above(lines: list[str], number: int, blocks: int) -> list[str]:
    """The tags in the comments that end at this line. A type also has those of the comment before, across one empty line."""
    tags: list[str] = []
    for line in map(str.strip, reversed(lines[:number])):
        if line.startswith("//"):
            text = line[2:].strip()
            tags[:0] = [text[1:]] if text.startswith("+") else []
        elif line or (blocks := blocks - 1) == 0:
            break
    return tags


def parse_expression(text: str, package: str, imports: dict[str, str]) -> Expression:
    def reference(qualified: str) -> Reference:
        alias, _, name = qualified.rpartition(".")
        return Reference(imports.get(alias, alias) if alias else package if name[:1].isupper() else "", name)

    wrappers = re.findall(r"\*|\[\]|map\[[\w.]+\]", text)
    keys = [reference(one[4:-1]) for one in wrappers if one.startswith("map")]
    target = reference(text[len("".join(wrappers)):])
    return Expression(tuple("map" if one.startswith("map") else one for one in wrappers), target, keys[0] if keys else None)


def parse(sources: list[str], package: str) -> dict[str, Declaration]:
    """The types that the files of one package declare."""
    types: dict[str, Declaration] = {}
    constants: list[tuple[str, str, str | Reference]] = []
    for source in sources:
        imports = {alias or path.rpartition("/")[2]: path for alias, path in IMPORT.findall(source)}
        lines = source.splitlines()
        struct = None
        for number, line in enumerate(lines):
            if found := TYPE.match(line):
                declaration = types[found[1]] = Declaration(tags_above(lines, number, blocks=2), is_alias=bool(found[2]))
                if not found[3].startswith("struct"):
                    declaration.underlying = parse_expression(found[3], package, imports)
                struct = declaration if found[3] == "struct {" else None
            elif line == "}":
                struct = None
            elif struct and (found := MEMBER.match(line)):
                expression = parse_expression(found[2], package, imports)
                tags = tags_above(lines, number, blocks=1)
                struct.members.append(Member(found[1] or "", expression, dict(STRUCT_TAG.findall(found[3])), tags))
            elif found := CONSTANT.match(line):
                value = found[4][1:-1] if found[4].startswith('"') else parse_expression(found[4], package, imports).target
                constants.append((found[1], found[2] or found[3], value))
    for name, type_name, value in constants:
        if type_name in types:
            types[type_name].constants[name] = value
    return types


@cache
def read_package(directory: Path, package: str) -> dict[str, Declaration]:
    files = [one for one in sorted(directory.glob("*.go")) if not re.search(r"_test\.go$|generated", one.name)]
    return parse([one.read_text() for one in files], package)
