"""Prints the types and signatures of rustdoc's JSON as Rust."""

# What src/lib.rs imports, or the prelude has.
IN_SCOPE = {
    "std": "Arc AsRef Box Clone Copy Debug Default Duration Eq Fn FnMut FnOnce From FromIterator Future Hash Into "
    "IntoIterator Iterator Option Ord PartialEq PartialOrd Path PathBuf Rc Result Send Sized String Sync Vec",
    "bytes": "Bytes",
}
# rustdoc names the module that defines an item, which is often private. An item of the standard
# library is taken to be public in the first module of its path, and any other at its crate's root,
# unless these two say otherwise.
PUBLIC_MODULES = """
    aws_lc_rs::aead aws_lc_rs::digest aws_lc_rs::hmac aws_lc_rs::signature futures_channel::mpsc
    futures_channel::oneshot futures_util::future h2::client http::header http::request http::response
    hyper::body hyper::rt hyper::upgrade prost::encoding rustls::crypto rustls::sign serde::de
    std::os::fd std::os::unix::net std::sync::atomic std::sync::mpsc tokio::net
    tokio::runtime tokio::sync::mpsc tokio::sync::oneshot tokio::sync::watch tokio::task tokio::time
""".split()
ELSEWHERE = {
    "aws_lc_rs::Algorithm": "aws_lc_rs::hmac",
    "aws_lc_rs::EcdsaSigningAlgorithm": "aws_lc_rs::signature",
    "aws_lc_rs::RsaEncoding": "aws_lc_rs::signature",
    "aws_lc_rs::VerificationAlgorithm": "aws_lc_rs::signature",
    "futures_rustls::TlsStream": "futures_rustls::server",
    "rustls::ServerCertVerifier": "rustls::client::danger",
    "rustls::VerifierBuilderError": "rustls::server",
    "tokio::AsyncFd": "tokio::io::unix",
}
FACADES = {
    "alloc": "std",
    "clap_builder": "clap",
    "core": "std",
    "futures_core": "futures_util",
    "futures_io": "futures_util",
    "rustls_pki_types": "rustls::pki_types",
    "serde_core": "serde",
}
# Details that programs do not name.
UNNAMEABLE = {"Drop", "StructuralPartialEq", "TrivialClone", "rkyv", "bytecheck", "rancor"}


class Unnameable(Exception):
    """No public path leads to a type."""


def foreign_path(path):
    name = path[-1]
    if name in UNNAMEABLE or path[0] in UNNAMEABLE:
        raise Unnameable(name)
    crate = FACADES.get(path[0], path[0])
    is_alias = name == "Result" and path[1] != "result"
    if name in IN_SCOPE.get(crate, "").split() and not is_alias:
        return name
    whole = "::".join([crate, *path[1:]])
    default = f"std::{path[1]}" if crate == "std" else ELSEWHERE.get(f"{crate}::{name}", crate)
    return next((module for module in PUBLIC_MODULES if whole.startswith(module + "::")), default) + "::" + name


def angled(parts):
    return f"<{', '.join(parts)}>" if parts else ""


class Printer:
    """`elided` is the lifetime to print in place of an elided one."""

    def __init__(self, release, crate, subject):
        self.release, self.crate = release, crate
        # The item that is imported as `T_`, and what `Self` stands for.
        self.subject, self.own_type = subject, None

    def item(self, number):
        return self.crate["index"][str(number)]

    def path(self, path, elided=None):
        item = self.release.resolve(self.crate, path["id"])
        if item and item == self.subject:
            name = "T_"
        elif item in self.release.paths:
            name = self.release.path(item)
        elif item and not item[0][0].startswith("mainstay"):
            name = foreign_path(item[0])
        else:
            raise Unnameable(path["path"])
        return name + self.generic_arguments(path["args"], elided)

    def generic_arguments(self, arguments, elided):
        if not arguments:
            return ""
        if "parenthesized" in arguments:
            inner = arguments["parenthesized"]
            return f"({', '.join(map(self.type, inner['inputs']))}){self.output(inner['output'])}"
        parts = []
        for argument in arguments["angle_bracketed"]["args"]:
            ((kind, inner),) = argument.items()
            parts.append(self.type(inner, elided) if kind == "type" else inner["expr"] if kind == "const" else lifetime(inner, elided))
        for one in arguments["angle_bracketed"]["constraints"]:
            ((kind, inner),) = one["binding"].items()
            parts.append(one["name"] + (f" = {self.type(inner['type'], elided)}" if kind == "equality" else f": {self.bounds(inner, elided)}"))
        return angled(parts)

    def output(self, kind, elided=None):
        return f" -> {self.type(kind, elided)}" if kind else ""

    def type(self, kind, elided=None):
        ((form, inner),) = kind.items()
        match form:
            case "resolved_path":
                return self.path(inner, elided)
            case "generic":
                return self.own_type if inner == "Self" else inner
            case "primitive":
                return "!" if inner == "never" else inner
            case "tuple":
                return f"({', '.join(self.type(one, elided) for one in inner)}{',' * (len(inner) == 1)})"
            case "slice":
                return f"[{self.type(inner, elided)}]"
            case "array":
                return f"[{self.type(inner['type'], elided)}; {inner['len']}]"
            case "impl_trait":
                return f"impl {self.bounds(inner, elided)}"
            case "dyn_trait":
                parts = [binder(one["generic_params"]) + self.path(one["trait"], elided) for one in inner["traits"]]
                return "dyn " + " + ".join(parts + [lifetime(inner["lifetime"], elided)] * bool(inner["lifetime"]))
            case "raw_pointer":
                return f"*{'mut' if inner['is_mutable'] else 'const'} {self.type(inner['type'], elided)}"
            case "borrowed_ref":
                name, target = lifetime(inner["lifetime"], elided), self.type(inner["type"], elided)
                if target.startswith(("dyn ", "impl ")) and " + " in target:
                    target = f"({target})"
                return f"&{'' if name == ELIDED else name + ' '}{'mut ' * inner['is_mutable']}{target}"
            case "function_pointer":
                inputs = ", ".join(self.type(one) for _, one in inner["sig"]["inputs"])
                return f"{binder(inner['generic_params'])}fn({inputs}){self.output(inner['sig']['output'])}"
            case "qualified_path":
                owner = self.type(inner["self_type"], elided)
                if inner["trait"] and inner["trait"]["path"]:
                    owner = f"<{owner} as {self.path(inner['trait'], elided)}>"
                return f"{owner}::{inner['name']}{self.generic_arguments(inner['args'], elided)}"
        raise Unnameable(form)

    def bounds(self, bounds, elided=None):
        parts = []
        for bound in bounds:
            ((form, inner),) = bound.items()
            if form == "trait_bound":
                parts.append(binder(inner["generic_params"]) + "?" * (inner["modifier"] == "maybe") + self.path(inner["trait"], elided))
            elif form == "outlives":
                parts.append(lifetime(inner, elided))
            else:
                parts.append(f"use<{', '.join(lifetime(*one.values(), elided) for one in inner)}>")
        return " + ".join(parts)

    def generics(self, *lists, lifetimes=(), more=()):
        """The parameters and the `where` clause of several lists of generics together."""
        lifetimes, others, predicates = list(lifetimes), [], []
        for generics in lists:
            for name, form, inner in parameters(generics):
                if form == "const":
                    others.append(f"const {name}: {self.type(inner['type'])}")
                    continue
                bounds = " + ".join(inner["outlives"]) if form == "lifetime" else self.bounds(inner["bounds"])
                (lifetimes if form == "lifetime" else others).append(f"{name}: {bounds}" if bounds else name)
            for predicate in generics["where_predicates"]:
                ((form, inner),) = predicate.items()
                if form == "bound_predicate":
                    predicates.append(f"{binder(inner['generic_params'])}{self.type(inner['type'])}: {self.bounds(inner['bounds'])}")
                else:
                    predicates.append(f"{inner['lifetime']}: {' + '.join(inner['outlives'])}")
        return angled(lifetimes + others + list(more)), " where " * bool(predicates) + ", ".join(predicates)

    def arguments(self, generics):
        return angled([name for name, _, _ in parameters(generics)])

    def type_parameters(self, generics):
        return angled([name for name, form, _ in parameters(generics) if form != "lifetime"])

    def signature(self, function, outer=None):
        """Generics, inputs, output and `where` clause. With the generics of its `impl` block, a
        method is printed as a function, in which the lifetime of `&self` needs a name."""
        inputs = [self.type(kind) for _, kind in function["sig"]["inputs"]]
        output, lifetimes = self.output(function["sig"]["output"]), []
        if outer and inputs and function["sig"]["inputs"][0][0] == "self":
            receiver = self.type(function["sig"]["inputs"][0][1], "'this")
            borrowed = self.output(function["sig"]["output"], "'this")
            if "'this" in receiver and borrowed != output:
                inputs[0], output, lifetimes = receiver, borrowed, ["'this"]
        if outer and "'own" in self.own_type:
            lifetimes.append("'own")
        generics, bounds = self.generics(*filter(None, [outer, function["generics"]]), lifetimes=lifetimes)
        return generics, inputs, output, bounds


ELIDED = "'_"


def lifetime(name, elided):
    return (elided or ELIDED) if name in (None, ELIDED) else name


def binder(lifetimes):
    return f"for{angled([one['name'] for one in lifetimes])} " if lifetimes else ""


def parameters(generics):
    """Those that are written out, unlike the one behind an `impl Trait` argument."""
    for parameter in generics["params"]:
        ((form, inner),) = parameter["kind"].items()
        if not inner.get("is_synthetic"):
            yield parameter["name"], form, inner
