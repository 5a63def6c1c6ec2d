"""The default roles and bindings, from the files with which upstream tests its own."""

from typing import Any

import yaml

from .release import BY_HAND, Release, condition, merged_order

Object = dict[str, Any]

DIRECTORY = "plugin/pkg/auth/authorizer/rbac/bootstrappolicy/testdata"
AGGREGATE_TO = "rbac.authorization.k8s.io/aggregate-to-"
ROLE_FILES = ["cluster-roles", "controller-roles", "namespace-roles"]
BINDING_FILES = ["cluster-role-bindings", "controller-role-bindings", "namespace-role-bindings"]


def read(release: Release, files: list[str]) -> list[Object]:
    return [item for file in files for item in yaml.safe_load((release.root / DIRECTORY / f"{file}.yaml").read_text())["items"]]


def qualified(namespace: str | None, name: str) -> str:
    return f"{namespace}/{name}" if namespace else name


def role_line(name: str, role: Object) -> str:
    labels = role["metadata"]["labels"]
    words = [f"aggregate-to={label.removeprefix(AGGREGATE_TO)}" for label in labels if label.startswith(AGGREGATE_TO)]
    selectors = role.get("aggregationRule", {}).get("clusterRoleSelectors", [])
    words += [f"aggregates={label.removeprefix(AGGREGATE_TO)}" for selector in selectors for label in selector["matchLabels"]]
    return " ".join(["role", name, *words])


def rule_line(rule: Object) -> str:
    groups = [group or "core" for group in rule.get("apiGroups", [])]
    lists = {"groups": groups, "resources": rule.get("resources"), "names": rule.get("resourceNames"), "urls": rule.get("nonResourceURLs")}
    return " ".join(["", ",".join(rule["verbs"]), *(f"{word}={','.join(values)}" for word, values in lists.items() if values)])


def binding_line(binding: Object) -> str:
    subjects = [f"{one['kind']}:{qualified(one.get('namespace'), one['name'])}" for one in binding.get("subjects", [])]
    name = binding["metadata"]["name"]
    return " ".join([*([] if name == binding["roleRef"]["name"] else ["as", name]), "to", *(subjects or ["nobody"])])


def paragraphs(release: Release) -> dict[str, list[str]]:
    """The lines of each role, with the default gates."""
    found = {}
    for role in read(release, ROLE_FILES):
        name = qualified(role["metadata"].get("namespace"), role["metadata"]["name"])
        found[name] = [role_line(name, role), *map(rule_line, role["rules"] or [])]
    for binding in read(release, BINDING_FILES):
        found[qualified(binding["metadata"].get("namespace"), binding["roleRef"]["name"])].append(binding_line(binding))
    return found


def lines_of_role(name: str, history: dict[Release, list[str]], releases: list[Release]) -> list[str]:
    present = list(history)
    gated: dict[str, str] = BY_HAND["roles"]["gated_rules"].get(name, {})
    head, *body = merged_order(history.values())
    role_gate = BY_HAND["roles"]["gated"].get(name)
    lines = [" ".join([head, *([f"if={role_gate}"] if role_gate else condition(present, releases))])]
    lines += [f" {rule}" for rule in BY_HAND["roles"]["further_rules"].get(name, [])]
    for line in body:
        gates = [gate for text, gate in gated.items() if text in line]
        words = [f"if={gates[0]}"] if gates else condition([one for one in present if line in history[one]], present)
        lines.append(" ".join([line, *words]))
    return lines


def role_lines(releases: tuple[Release, ...]) -> list[str]:
    """A release without the server's sources has the roles of the one before it."""
    known = {release: paragraphs(release) for release in releases if release.has_server}
    lines = []
    for name in merged_order(list(roles) for roles in known.values()):
        history = {release: roles[name] for release, roles in known.items() if name in roles}
        lines += ["", *lines_of_role(name, history, list(known))]
    return lines
