"""The API types of a release as JSON has them: inline structs are flattened, and named scalars resolved."""

import re
from dataclasses import dataclass, field
from functools import cache

from .go_source import Declaration, Expression, Member, Reference, tag_values
from .release import Release

META = "k8s.io/apimachinery/pkg/apis/meta/v1"
EXTENSIONS = "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

# The types that are written as one value, with the table's word for each.
SCALARS = {
    **{Reference("", name): name for name in ("bool", "int32", "int64", "string")},
    Reference("", "float64"): "double",
    Reference("k8s.io/apimachinery/pkg/api/resource", "Quantity"): "quantity",
    Reference("k8s.io/apimachinery/pkg/runtime", "RawExtension"): "any",
    Reference("k8s.io/apimachinery/pkg/util/intstr", "IntOrString"): "intorstring",
    Reference(META, "Time"): "time",
    Reference(META, "MicroTime"): "microtime",
    Reference(META, "FieldsV1"): "any",
    Reference(EXTENSIONS, "JSON"): "any",
    Reference(EXTENSIONS, "JSONSchemaPropsOrArray"): "schemaorarray",
    Reference(EXTENSIONS, "JSONSchemaPropsOrBool"): "schemaorbool",
    Reference(EXTENSIONS, "JSONSchemaPropsOrStringArray"): "schemaorstrings",
}
BYTE = Reference("", "byte")


@dataclass
class Field:
    name: str
    member: Member
    numbers: list[int]
    """Its protobuf number, after those of the inline structs that hold it."""
    inlined_in: list[str]
    """The Go names of those structs."""
    containers: list[str] = field(default_factory=list)
    """`[]` or `map` for each level, outermost first."""
    element: Reference = BYTE
    """A scalar or a struct."""
    aliases: list[Declaration] = field(default_factory=list)
    """The named types on the way to `element`."""

    @property
    def is_pointer(self) -> bool:
        return self.member.type.wrappers[:1] == ("*",)

    @property
    def json_options(self) -> list[str]:
        return self.member.struct_tags["json"].split(",")[1:]

    @property
    def is_required(self) -> bool:
        """Whether OpenAPI lists it as required."""
        if tag_values(self.member.tags, "required"):
            return True
        return not tag_values(self.member.tags, "optional") and "omitempty" not in self.json_options

    @property
    def struct(self) -> Reference | None:
        """The struct that it holds, directly or in lists and maps."""
        return None if self.element in SCALARS or self.element == BYTE else self.element


def model_name(reference: Reference) -> str:
    """The name in OpenAPI, such as `io.k8s.api.core.v1.Pod`."""
    return ".".join(["io.k8s", *reference.package.split("/")[1:], reference.name])


def constants_of(release: Release, field: Field) -> dict[str, str]:
    """The strings that are declared for the named type of a field, by their names."""
    def value_of(value: str | Reference) -> str:
        if isinstance(value, str):
            return value
        return next(value_of(one.constants[value.name]) for one in release.package(value.package).values() if value.name in one.constants)

    return {name: value_of(value) for alias in field.aliases for name, value in alias.constants.items()}


def struct_of(release: Release, reference: Reference) -> Declaration | None:
    """The struct that a type is, or is defined as."""
    declaration = release.declaration(reference)
    if declaration and declaration.underlying:
        return None if declaration.underlying.wrappers else struct_of(release, declaration.underlying.target)
    return declaration


def resolve(release: Release, expression: Expression, into: Field) -> None:
    into.containers += [one for one in expression.wrappers if one != "*"]
    into.element = expression.target
    if expression.target in SCALARS or expression.target == BYTE:
        return
    declaration = release.declaration(expression.target)
    if not declaration:
        raise SystemExit(f"{release}: the field {into.name} has the unknown type {expression.target}")
    if declaration.underlying and (declaration.is_alias or not struct_of(release, expression.target)):
        into.aliases.append(declaration)
        resolve(release, declaration.underlying, into)


@cache
def fields_of(release: Release, reference: Reference) -> dict[str, Field]:
    """The fields of a struct by their names in JSON, in the order of their declaration."""
    declaration = struct_of(release, reference)
    fields: dict[str, Field] = {}
    for member in declaration.members if declaration else []:
        name = member.struct_tags.get("json", "-").split(",")[0]
        numbers = [int(one) for one in re.findall(r"^\w+,(\d+)", member.struct_tags.get("protobuf", ""))]
        if not name:
            for inner in fields_of(release, member.type.target).values():
                path = [*numbers, *inner.numbers] if numbers else []
                holders = [member.name or member.type.target.name, *inner.inlined_in]
                fields[inner.name] = Field(inner.name, inner.member, path, holders, inner.containers, inner.element, inner.aliases)
        elif name != "-":
            fields[name] = Field(name, member, numbers, [])
            resolve(release, member.type, fields[name])
            # Such a list is field 1 of a message of its own.
            if not member.type.wrappers and any(tag_values(one.tags, "protobuf.nullable") for one in fields[name].aliases):
                numbers.append(1)
    return fields


def reachable(release: Release, roots: list[Reference]) -> set[Reference]:
    """Those of `roots` that the release has, and all structs that they hold."""
    found: set[Reference] = set()
    waiting = [one for one in roots if release.declaration(one)]
    while waiting:
        reference = waiting.pop()
        if reference not in found:
            found.add(reference)
            waiting += [one.struct for one in fields_of(release, reference).values() if one.struct]
    return found
