"""The feature gates of each release, and the fields that they guard."""

import re
from functools import cache

import yaml

from . import schema
from .api_types import Field
from .go_source import tag_values
from .release import BY_HAND, Release

SERVER_FILE = "test/compatibility_lifecycle/reference/versioned_feature_list.yaml"
LIBRARY_FILES = [
    "apiserver/pkg/features/kube_features.go",
    "apiextensions-apiserver/pkg/features/kube_features.go",
    "client-go/features/known_features.go",
    "component-base/logs/api/v1/kube_features.go",
    "component-base/metrics/features/kube_features.go",
    "component-base/zpages/features/kube_features.go",
]
GATE = re.compile(r"^\t+(?:\w+\.)?(\w+): +\{\n(.*?)^\t+\},", re.MULTILINE | re.DOTALL)
STATE = re.compile(r'Version: version.MustParse\("1\.(\d+)"\), Default: (\w+), (?:.*PreRelease: (?:\w+\.)?(\w+))')
DEPENDENCIES = re.compile(r"^var defaultKubernetesFeatureGateDependencies .*?^\}", re.MULTILINE | re.DOTALL)


def state_word(stage: str, is_on: bool, is_locked: bool) -> str:
    return ",".join([stage.lower(), *(["on"] if is_on else []), *(["locked"] if is_locked else [])])


@cache
def of_libraries(release: Release, minor: int) -> dict[str, str]:
    states = {}
    files = [release.libraries / "k8s.io" / name for name in LIBRARY_FILES]
    for name, body in (found for file in files if file.exists() for found in GATE.findall(file.read_text())):
        for line in body.splitlines():
            if (found := STATE.search(line)) and int(found[1]) <= minor:
                states[name] = state_word(found[3], found[2] == "true", "LockToDefault: true" in line)
    return states


def stated(release: Release, minor: int) -> dict[str, str]:
    """The state that the sources of `release` give each of their gates when they emulate 1.`minor`."""
    if not release.has_server:
        return of_libraries(release, minor)
    gates = yaml.safe_load((release.root / SERVER_FILE).read_text())
    return {
        gate["name"]: state_word(spec["preRelease"], spec["default"], spec["lockToDefault"])
        for gate in gates for spec in gate["versionedSpecs"]
        # By default, a server stays compatible with the release before it.
        if int(spec["version"][2:]) <= minor and int((spec.get("minCompatibilityVersion") or "1.0")[2:]) < minor
    } | of_libraries(release, minor)


def gate_of(field: Field) -> str:
    """The first gate that its tags name, or nothing."""
    return "".join(re.findall(r"\w+", " ".join(tag_values(field.member.tags, "featureGate")))[:1])


@cache
def by_release(releases: tuple[Release, ...]) -> dict[Release, dict[str, str]]:
    """The state of each gate. Without the server's sources, its gates stay as they were, and those of new fields are alpha."""
    found: dict[Release, dict[str, str]] = {}
    for before, release in zip((releases[0], *releases), releases):
        states: dict[str, str] = {}
        if not release.has_server:
            histories = [history for own in schema.all_types(releases) for history in own.fields.values()]
            states = {gate_of(history[release]): "alpha" for history in histories if release in history and before not in history}
            states |= {name: state for name, state in found[before].items() if name not in of_libraries(before, before.minor)}
            states |= BY_HAND["gates"]["stated"].get(str(release), {})
            states.pop("", None)
        # A later release may add a gate for older behaviour, and knows that gate while it emulates an earlier one.
        for source in reversed(releases[releases.index(release):]):
            states |= stated(source, release.minor)
        found[release] = states
    return found


def dependencies(release: Release) -> dict[str, list[str]]:
    table = "".join(DEPENDENCIES.findall((release.root / "pkg/features/kube_features.go").read_text()))
    entries = re.findall(r"^\t(?:\w+\.)?(\w+): +\{(.*?)\},", re.sub(r"//.*", "", table), re.MULTILINE | re.DOTALL)
    return {name: sorted(re.findall(r"(\w+)(?:,|\s*$)", needs)) for name, needs in entries}


def gate_lines(releases: tuple[Release, ...]) -> list[str]:
    states = by_release(releases)
    needs = dependencies(schema.leading(list(releases)))
    names = sorted({name for of_release in states.values() for name in of_release})
    honored = BY_HAND["gates"]["honored"]
    if unknown := {*honored} - {*names}:
        raise SystemExit(f"by_hand.toml honors gates that no release has: {sorted(unknown)}")
    lines = []
    for name in names:
        words, previous = [name], ""
        for release in releases:
            is_gone = bool(previous) and release.minor >= BY_HAND["gates"]["first_removal"]
            state = states[release].get(name, "removed" if is_gone else previous)
            words += [f"{release}={state}"] if state != previous else []
            previous = state
        if name in honored:
            words += [*([f"needs={','.join(needs[name])}"] if needs.get(name) else []), "honored"]
        lines.append(" ".join(words))
    return lines


def gated_field_lines(releases: tuple[Release, ...]) -> list[str]:
    """A field is listed if its gate is honored, or is always off."""
    states, by_hand = by_release(releases), BY_HAND["gated_fields"]
    unused = {*by_hand["corrected"]}
    lines = []
    for own in schema.all_types(releases):
        for name, history in own.fields.items():
            short_name = f"{own.reference.name}.{name}"
            unused.discard(short_name)
            tagged = next(filter(None, map(gate_of, reversed(history.values()))), "")
            gate, *words = by_hand["corrected"].get(short_name, tagged).split(" ")
            known = [states[release][gate] for release in history if gate in states[release]]
            is_listed = gate in BY_HAND["gates"]["honored"] or (known and not any(",on" in state for state in known))
            if is_listed and gate not in by_hand["passed_over"]:
                lines.append(" ".join([gate, own.name, name, *words]))
    if unused:
        raise SystemExit(f"by_hand.toml corrects fields that no release has: {sorted(unused)}")
    return sorted(lines)
