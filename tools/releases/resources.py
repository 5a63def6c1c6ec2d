"""The resources of each release, with their storage versions, and the priorities of their groups."""

import base64
import hashlib
import json
import re
from dataclasses import dataclass, replace
from functools import cache

from .api_types import EXTENSIONS
from .go_source import Reference, tag_values
from .release import BY_HAND, Release, condition, merged_order, span

ALL_VERBS = ("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch")
SUBRESOURCE_VERBS = ("get", "patch", "update")
# A beta version without a stated end is served for this many releases.
BETA_RELEASES = 6
PACKAGES = {
    "apiextensions.k8s.io": EXTENSIONS.removesuffix("/v1"),
    "apiregistration.k8s.io": "k8s.io/kube-aggregator/pkg/apis/apiregistration",
    "internal.apiserver.k8s.io": "k8s.io/api/apiserverinternal",
    "": "k8s.io/api/core",
}
PRIORITY = re.compile(r'\{Group: "(.*?)", Version: "(\w+)"\}: +\{Group: (\d+), Version: (\d+)\}')


@dataclass(frozen=True)
class Kind:
    group: str
    version: str
    name: str

    def __str__(self) -> str:
        return f"{self.group}/{self.version}/{self.name}"

    @property
    def is_stable(self) -> bool:
        return self.version[1:].isdigit()

    @property
    def reference(self) -> Reference:
        package = PACKAGES.get(self.group, f"k8s.io/api/{self.group.split('.')[0]}")
        return Reference(f"{package}/{self.version}", self.name)


@dataclass(frozen=True)
class Subresource:
    name: str
    kind: Kind
    verbs: tuple[str, ...]


@dataclass(frozen=True)
class Resource:
    plural: str
    kind: Kind
    is_namespaced: bool
    verbs: tuple[str, ...]
    short_names: tuple[str, ...]
    categories: tuple[str, ...]
    stored_as: Kind | None
    subresources: tuple[Subresource, ...]

    @property
    def path(self) -> str:
        return f"{self.kind.group}/{self.kind.version}/{self.plural}"


def is_left_out(path: str) -> bool:
    return any(f"{path}/".startswith(f"{prefix}/") for prefix in BY_HAND["resources"]["left_out"])


def storage_kind(kind: Kind, storage_hash: str) -> Kind:
    """Discovery has only a hash of the kind that is stored."""
    versions = [f"v{major}{stage}" for major in (1, 2) for stage in ("", *(f"{word}{n}" for word in ("alpha", "beta") for n in range(1, 10)))]
    for candidate in (Kind(group, version, kind.name) for group in (kind.group, "") for version in versions):
        if base64.b64encode(hashlib.sha256(str(candidate).encode()).digest()[:8]).decode() == storage_hash:
            return candidate
    raise SystemExit(f"no version of {kind} has the storage version hash {storage_hash}")


def discovered(release: Release) -> list[Resource]:
    """From the discovery documents of a kube-apiserver with everything enabled."""
    resources = []
    for file in sorted((release.root / "api/discovery").glob("api*__v*.json")):
        document = json.loads(file.read_text())
        group, _, version = document["groupVersion"].rpartition("/")
        rows = {row["name"]: row for row in document["resources"]}
        kinds = {
            name: Kind(row.get("group", "") if "version" in row else group, row.get("version", version), row["kind"])
            for name, row in rows.items()
        }
        for name, row in ((name, row) for name, row in rows.items() if "/" not in name):
            below = [one for one in rows if one.startswith(f"{name}/")]
            resources.append(Resource(
                name, kinds[name], row["namespaced"], tuple(row["verbs"]), tuple(row.get("shortNames", ())), tuple(row.get("categories", ())),
                storage_kind(kinds[name], row["storageVersionHash"]) if "storageVersionHash" in row else None,
                tuple(Subresource(one.partition("/")[2], kinds[one], tuple(rows[one]["verbs"])) for one in below),
            ))
    return resources


def has_ended(release: Release, kind: Kind) -> bool:
    """Whether the libraries say that this release no longer serves a kind."""
    declaration = release.declaration(kind.reference)
    if not declaration:
        return True
    tags = declaration.tags

    def minors(event: str) -> list[int]:
        return [int(one[2:]) for one in tag_values(tags, f"k8s:prerelease-lifecycle-gen:{event}")]

    implied = [minor + BETA_RELEASES // 2 for minor in minors("deprecated")] or [minor + BETA_RELEASES for minor in minors("introduced")]
    ends = minors("removed") or (implied if "beta" in kind.version else [])
    return any(end <= release.minor for end in ends)


def carried_over(before: list[Resource], release: Release) -> list[Resource]:
    """The resources of a release of which only the libraries are known: those of the one before that have not ended."""
    kept = [one for one in before if not has_ended(release, one.kind)]
    # kube-apiserver stores the stable version once the release before it can read that.
    stable = {(one.kind.group, one.plural): one.kind for one in kept if one.kind.version == "v1"}

    def with_storage(one: Resource) -> Resource:
        is_provisional = one.stored_as in [other.kind for other in before if not other.kind.is_stable]
        return replace(one, stored_as=stable.get((one.kind.group, one.plural), one.stored_as)) if is_provisional else one

    for group in sorted({one.kind.group for one in before}):
        package = Kind(group, "v1", "").reference.package
        known = {one.kind.name for one in before if one.kind.group == group and one.kind.version == "v1"}
        known |= {sub.kind.name for one in before for sub in one.subresources}
        for name, declaration in release.package(package).items():
            if tag_values(declaration.tags, "genclient") and name not in known:
                raise SystemExit(f"{release} has the new kind {package}.{name}, which needs that release's discovery documents")
    return [with_storage(one) for one in kept]


@cache
def by_release(releases: tuple[Release, ...]) -> dict[Release, list[Resource]]:
    """The resources that Mainstay serves."""
    found: dict[Release, list[Resource]] = {}
    resources: list[Resource] = []
    for release in releases:
        resources = discovered(release) if release.has_server else carried_over(resources, release)
        found[release] = [one for one in resources if not is_left_out(one.path)]
    return found


def priorities(releases: tuple[Release, ...]) -> dict[tuple[str, str], tuple[int, int]]:
    """The priority of the group and of the version, for each served group version that has an APIService."""
    stated = {}
    for release in (one for one in releases if one.has_server):
        for file in ("pkg/controlplane/apiserver/aggregator.go", "cmd/kube-apiserver/app/aggregator.go"):
            for group, version, of_group, of_version in PRIORITY.findall((release.root / file).read_text()):
                stated[group, version] = (int(of_group), int(of_version))
    served = {(one.kind.group, one.kind.version) for resources in by_release(releases).values() for one in resources}
    served = {one for one in served if one[0] != "apiregistration.k8s.io"}
    if missing := served - stated.keys():
        raise SystemExit(f"these versions have no priority: {sorted(missing)}")
    return {one: stated[one] for one in sorted(served, key=lambda one: (-stated[one][0], one[0], -stated[one][1]))}


def priority_lines(releases: tuple[Release, ...]) -> list[str]:
    return [f"{group}/{version} {first} {second}" for (group, version), (first, second) in priorities(releases).items()]


def listed(word: str, values: tuple[str, ...], usual: tuple[str, ...] = ()) -> list[str]:
    return [] if values == usual else [f"{word}={','.join(values)}"]


def lines_of_resource(history: dict[Release, Resource], releases: tuple[Release, ...]) -> list[str]:
    """`history` has the resource in each release that serves it."""
    *_, newest = history.values()
    kind, present = newest.kind, list(history)
    words = [f"{kind.group}/{kind.version}", newest.plural, kind.name, "Namespaced" if newest.is_namespaced else "Cluster"]
    words += [] if kind.is_stable else ["off"]
    words += listed("short", newest.short_names) + listed("categories", newest.categories) + listed("verbs", newest.verbs, ALL_VERBS)
    words += ["virtual"] if not newest.stored_as else [] if newest.stored_as == kind else [f"stored_as={newest.stored_as}"]
    for stored in merged_order([[one.stored_as for one in history.values() if one.stored_as != newest.stored_as]]):
        words.append(f"stored_as@{span([release for release in present if history[release].stored_as == stored], releases)}={stored}")
    words += condition(present, releases)
    for key in (f"{kind.group}/{newest.plural}", newest.path):
        words += BY_HAND["resources"]["words"].get(key, "").split()
    lines = []
    for sub in newest.subresources:
        if without := [release for release in present if sub.name not in [one.name for one in history[release].subresources]]:
            words.append(f"lacks@{span(without, releases)}={sub.name}")
        lines.append(" ".join(["", sub.name, *listed("verbs", sub.verbs, SUBRESOURCE_VERBS), *([] if sub.kind == kind else [f"kind={sub.kind}"])]))
    return [" ".join(words), *lines]


def resource_lines(releases: tuple[Release, ...]) -> list[str]:
    """In the order of discovery, which is that of the priorities."""
    histories: dict[str, dict[Release, Resource]] = {}
    for release, resources in by_release(releases).items():
        for resource in resources:
            histories.setdefault(resource.path, {})[release] = resource
    order = [f"{group}/{version}" for group, version in priorities(releases)]
    order.insert(1, "apiregistration.k8s.io/v1")
    paths = sorted(histories, key=lambda path: (order.index(path.rpartition("/")[0]), path))
    return [line for path in paths for line in lines_of_resource(histories[path], releases)]
