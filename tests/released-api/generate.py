#!/usr/bin/env python3
"""Extends src/released/*.rs, which uses every public item of the releases as a program could.

Run it after adding a commit to .ci/releases, with the directory of rustdoc's JSON for that commit.
This makes one, as target/doc in a checkout of it:

    RUSTC_BOOTSTRAP=1 RUSTDOCFLAGS='-Z unstable-options --output-format json' \\
        cargo doc --workspace --lib --no-deps
"""

import json
import re
import sys
from pathlib import Path

from syntax import Printer, Unnameable

HERE = Path(__file__).parent
HEADER = "// Written by generate.py. Do not edit.\n\nuse crate::*;\n"
# These were `Send` in the first release, and are not in the second.
NO_LONGER_SEND = {"bench::kube::client::Client", "bench::kube::watchers::Watch", "bench::load::grpc::Channel", "bench::load::link::Link"}


class Release:
    """The crates of one release, and the public paths of their items."""

    def __init__(self, directory):
        self.crates = {path.stem: json.loads(path.read_text()) for path in sorted(Path(directory).glob("mainstay*.json"))}
        self.crates.pop("mainstay_released_api", None)
        self.definitions = {
            key(summary): (crate, crate["index"][number])
            for crate in self.crates.values()
            for number, summary in crate["paths"].items()
            if summary["crate_id"] == 0 and number in crate["index"]
        }
        self.modules = {}
        self.paths = {}
        for name, crate in self.crates.items():
            self.walk(name.removeprefix("mainstay_"), crate, crate["index"][str(crate["root"])])

    def resolve(self, crate, number):
        """The key of an item, which is the same in every crate that refers to it."""
        summary = crate["paths"].get(str(number))
        return summary and key(summary)

    def children(self, crate, module):
        for number in module["inner"]["module"]["items"]:
            item = crate["index"].get(str(number))
            if item is None or item["visibility"] != "public":
                continue
            use = item["inner"].get("use")
            if use is None:
                yield item["name"], self.resolve(crate, number)
            elif not use["is_glob"]:
                yield use["name"], self.resolve(crate, use["id"])
            else:
                owner, source = self.definitions.get(self.resolve(crate, use["id"])) or (crate, crate["index"].get(str(use["id"])))
                if source and "module" in source["inner"]:
                    yield from self.children(owner, source)

    def walk(self, path, crate, module):
        self.modules[path] = set()
        for name, item in self.children(crate, module):
            if name == "_":
                continue
            self.modules[path].add(name)
            if item in self.definitions:
                self.paths.setdefault(item, []).append(f"{path}::{name}")
                if item[1] == "module":
                    self.walk(f"{path}::{name}", *self.definitions[item])

    def path(self, item):
        """The shortest public path, in the defining crate if it has one."""
        own = item[0][0].removeprefix("mainstay_")
        return min(self.paths[item], key=lambda path: (path.split("::")[0] != own, path.count("::"), path))


def key(summary):
    return tuple(summary["path"]), summary["kind"]


def attempt(check, *arguments):
    """The line of a check, unless a program could not name one of its types."""
    try:
        line = check(*arguments)
    except Unnameable:
        return []
    return [line] if line else []


def call(printer, name, function, callee, outer=None):
    """A function with the released signature that calls the current one."""
    generics, inputs, output, bounds = printer.signature(function, outer)
    header, names = function["header"], [f"_{number}" for number in range(len(inputs))]
    explicit = printer.type_parameters(function["generics"])
    body = f"{callee}{explicit and '::' + explicit}({', '.join(names)}){'.await' * header['is_async']}"
    if header["is_unsafe"]:
        body = f"unsafe {{ {body} }}"
    parameters = ", ".join(f"{name}: {kind}" for name, kind in zip(names, inputs))
    qualifiers = "const " * header["is_const"] + "async " * header["is_async"]
    return f"{qualifiers}fn {name}{generics}({parameters}){output}{bounds} {{ {body} }}"


def shape(printer, item, path, kind):
    """A struct or variant for `members!`. Its `..` allows more fields."""
    if kind in ("unit", "plain"):
        numbers, is_open = [], False
    elif "tuple" in kind:
        numbers, is_open = kind["tuple"], None in kind["tuple"]
    else:
        fields = kind.get("plain") or kind["struct"]
        numbers, is_open = fields["fields"], fields["has_stripped_fields"]
    listed = []
    for field in (printer.item(number) for number in numbers if number is not None):
        listed.append(f"{field['name']}: {''.join(attempt(printer.type, field['inner']['struct_field'])) or '_'}")
    if is_open or "non_exhaustive" in item["attrs"]:
        listed = [", ".join(listed) + "; .."]
    return f"{path} {{ {', '.join(listed)} }}".replace("{  }", "{}")


def members(printer, item, kind, inner):
    generics, bounds = printer.generics(inner["generics"])
    printer.own_type = "T_" + printer.arguments(inner["generics"])
    if kind == "struct":
        shapes, rest = [shape(printer, item, "T_", inner["kind"])], ""
        if shapes == ["T_ { ; .. }"]:
            return None
    else:
        variants = map(printer.item, inner["variants"])
        shapes = [shape(printer, one, f"T_::{one['name']}", one["inner"]["variant"]["kind"]) for one in variants]
        rest = " _" if inner["has_stripped_variants"] or "non_exhaustive" in item["attrs"] else ""
    return f"fn members_{generics}(value: &{printer.own_type}){bounds} {{ members!(value, [{', '.join(shapes)}]{rest}) }}"


def method(printer, block, item):
    printer.own_type = printer.type(block["for"], "'own")
    path = f"<{printer.own_type}>::{item['name']}".replace("<T_>", "T_")
    if "function" in item["inner"]:
        return call(printer, item["name"], item["inner"]["function"], path, block["generics"])
    generics, bounds = printer.generics(block["generics"])
    kind = printer.type(item["inner"]["assoc_const"]["type"], "'static")
    return f"fn {item['name']}{generics}() -> {kind}{bounds} {{ {path} }}"


def implemented(printer, block):
    if block["generics"]["params"] or block["is_negative"] or block["blanket_impl"]:
        return None
    printer.own_type = printer.type(block["for"], "'static")
    trait = printer.path(block["trait"], "'static")
    automatic = () if printer.release.path(printer.subject) in NO_LONGER_SEND else ("Send", "Sync")
    is_promised = trait in automatic or not block["is_synthetic"]
    return (printer.own_type, trait) if is_promised else None


def by_name(block, item):
    """Names a method whose signature has private types. A generic one cannot be named without them."""
    def has_types(generics):
        return any("type" in one["kind"] for one in generics["params"])

    if "function" in item["inner"] and has_types(item["inner"]["function"]["generics"]):
        return []
    # In brackets, the type's parameters take their defaults.
    owner = "<T_>" if has_types(block["generics"]) else "T_"
    return [f"fn {item['name']}() {{ let _ = {owner}::{item['name']}; }}"]


def type_checks(printer, item, kind, inner):
    lines, traits = attempt(members, printer, item, kind, inner), {}
    for block in (printer.item(number)["inner"]["impl"] for number in inner["impls"]):
        if block["trait"]:
            for implementor, trait in attempt(implemented, printer, block):
                traits.setdefault(implementor, set()).add(trait)
            continue
        for member in map(printer.item, block["items"]):
            lines += attempt(method, printer, block, member) or by_name(block, member)
    bounds = ", ".join(f"{implementor}: {' + '.join(sorted(names))}" for implementor, names in traits.items())
    return lines + [f"fn traits_() where {bounds} {{}}"] * bool(traits)


def implementation(printer, inner, with_provided):
    """An implementation of a trait, which also stops compiling if the trait requires more."""
    if any("generic" in printer.item(number)["inner"]["impl"]["for"] for number in inner["implementations"]) and not inner["items"]:
        return None  # Every type with its supertraits has it already.
    printer.own_type, body, associated = "Self", [], []
    for member in map(printer.item, inner["items"]):
        ((kind, details),) = member["inner"].items()
        name = member["name"]
        if kind == "assoc_type":
            if details["generics"]["params"]:
                raise Unnameable(name)
            associated.append((f"{name}_", printer.bounds(details["bounds"])))
            body.append(f"type {name} = {name}_;")
        elif kind == "assoc_const":
            body.append(f"const {name}: {printer.type(details['type'])} = panic!();")
        elif with_provided or not details["has_body"]:
            generics, inputs, output, bounds = printer.signature(details)
            names = ["self" if name == "self" else "_" for name, _ in details["sig"]["inputs"]]
            parameters = ", ".join(f"{name}: {kind}" for name, kind in zip(names, inputs))
            qualifiers = "async " * details["header"]["is_async"] + "unsafe " * details["header"]["is_unsafe"]
            value = "async { panic!() }" if output.startswith(" -> impl Future") else "panic!()"
            body.append(f"{qualifiers}fn {name}{generics}({parameters}){output}{bounds} {{ {value} }}")
    parameters = [f"{name}: {bounds}" for name, bounds in associated] + ["Any_"]
    generics, bounds = printer.generics(inner["generics"], more=parameters)
    supertraits = printer.bounds(inner["bounds"])
    if supertraits:
        bounds = f"{bounds}, Self: {supertraits}" if bounds else f" where Self: {supertraits}"
    own = f"Own_<({''.join(name + ', ' for name, _ in associated)}Any_,)>"
    trait = "T_" + printer.arguments(inner["generics"])
    head = f"{'unsafe ' * inner['is_unsafe']}impl{generics} {trait} for {own}{bounds}"
    return f"const _: () = {{ struct Own_<T>(T); {head} {{ {' '.join(body)} }} }};"


def alias(printer, item, path, inner):
    generics, bounds = printer.generics(inner["generics"])
    named = path + printer.arguments(inner["generics"])
    return f"fn {item['name']}{generics}(value: *mut {named}) -> *mut {printer.type(inner['type'])}{bounds} {{ value }}"


def value(printer, item, path, kind, inner):
    reference = "&" * (kind == "static")
    return f"fn {item['name']}() {{ let _: {reference}{printer.type(inner['type'])} = {reference}{path}; }}"


def checks(release):
    """Yields what a block imports as `T_`, which is a module, type or trait, and a line of it."""
    for module, names in release.modules.items():
        yield module, f"const _: () = {{ use {module}::{{{', '.join(sorted(names))}}}; }};"
    for definition in release.paths:
        crate, item = release.definitions[definition]
        ((kind, inner),) = item["inner"].items()
        path = release.path(definition)
        scope, name = path.rsplit("::", 1)
        item = {**item, "name": name}
        printer = Printer(release, crate, definition if kind in ("struct", "enum", "trait") else None)
        if kind in ("struct", "enum"):
            scope, lines = path, type_checks(printer, item, kind, inner)
        elif kind == "trait":
            scope, lines = path, attempt(implementation, printer, inner, False) + attempt(implementation, printer, inner, True)
        elif kind == "function":
            lines = attempt(call, printer, name, inner, f"T_::{name}")
        elif kind == "type_alias":
            lines = attempt(alias, printer, item, f"T_::{name}", inner)
        elif kind in ("constant", "static"):
            lines = attempt(value, printer, item, f"T_::{name}", kind, inner)
        else:
            lines = []
        for line in lines:
            yield scope, line


def existing(folder):
    """The checks of earlier releases, and the text of each crate's file."""
    seen, files = set(), {}
    for path in folder.glob("*.rs"):
        if path.stem != "mod":
            text = path.read_text().removeprefix(HEADER)
            files[path.stem] = [text]
            for scope, body in re.findall(r"^const _: \(\) = \{ use (\S+) as T_;\n(.*?)^\};", text, re.M | re.S):
                seen.update((scope.removeprefix("mainstay_"), line.strip()) for line in body.splitlines())
    return seen, files


def main(directories):
    folder = HERE / "src/released"
    seen, files = existing(folder)
    for directory in directories:
        blocks = {}
        for scope, line in checks(Release(directory)):
            if (scope, line) not in seen:
                seen.add((scope, line))
                blocks.setdefault(scope, []).append(line)
        for scope, lines in sorted(blocks.items()):
            body = "".join(f"    {line}\n" for line in sorted(lines))
            path = scope if "::" in scope or scope == "mainstay" else f"mainstay_{scope}"
            files.setdefault(scope.split("::")[0], []).append(f"\nconst _: () = {{ use {path} as T_;\n{body}}};\n")
    folder.mkdir(exist_ok=True)
    for crate, blocks in files.items():
        (folder / f"{crate}.rs").write_text(HEADER + "".join(blocks))
    (folder / "mod.rs").write_text(HEADER.split("\n")[0] + "\n\n" + "".join(f"mod {crate};\n" for crate in sorted(files)))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    main(sys.argv[1:])
