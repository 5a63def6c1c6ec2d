"""One release's sources, and the ranges of releases that the tables write."""

import re
import tomllib
from collections.abc import Hashable, Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar

from . import go_source
from .go_source import Declaration, Reference

Item = TypeVar("Item", bound=Hashable)

# From 1.38 on, the types of CRDs are in a module of their own. They keep their names in OpenAPI.
MOVED_MODULE = ("k8s.io/apiextensions-apiserver/", "k8s.io/apiextensions-api/")

BY_HAND: dict[str, Any] = tomllib.loads(Path(__file__).with_name("by_hand.toml").read_text())


@dataclass(frozen=True)
class Release:
    minor: int
    root: Path
    """A checkout of kubernetes/kubernetes, or a directory that has only its `staging/src`."""

    def __str__(self) -> str:
        return f"1.{self.minor}"

    @property
    def has_server(self) -> bool:
        """Whether the sources of kube-apiserver are there. Otherwise only the libraries are."""
        return (self.root / "pkg").is_dir()

    @property
    def libraries(self) -> Path:
        return self.root / "staging/src"

    def package(self, path: str) -> dict[str, Declaration]:
        moved = self.libraries / path.replace(*MOVED_MODULE)
        return go_source.read_package(moved if moved.is_dir() else self.libraries / path, path)

    def declaration(self, reference: Reference) -> Declaration | None:
        return self.package(reference.package).get(reference.name) if reference.package else None


def find_releases(directory: Path) -> list[Release]:
    """The subdirectories with names such as `1.37`, oldest first."""
    minors = sorted(int(one.name[2:]) for one in directory.glob("1.*") if re.fullmatch(r"1\.\d+", one.name))
    if not minors or minors != list(range(minors[0], minors[-1] + 1)):
        raise SystemExit(f"{directory} must have a directory such as 1.37 for each release, without a gap")
    releases = [Release(minor, directory / f"1.{minor}") for minor in minors]
    for release in releases:
        if not (release.libraries / "k8s.io/api").is_dir():
            raise SystemExit(f"{release.root} has no staging/src/k8s.io/api")
    if not releases[0].has_server:
        raise SystemExit(f"{releases[0].root}, the oldest release, must be a checkout of kubernetes/kubernetes")
    return releases


def span(some: Sequence[Release], among: Sequence[Release]) -> str:
    """`1.35-1.36`, without an end that is also that of `among`."""
    first = among.index(some[0])
    if list(some) != list(among[first:first + len(some)]):
        raise SystemExit(f"the tables cannot say that something exists in just {', '.join(map(str, some))}")
    return "-".join("" if some[end] == among[end] else str(some[end]) for end in (0, -1))


def condition(some: Sequence[Release], among: Sequence[Release]) -> list[str]:
    """The word `in=1.35-1.36`, unless these are all releases."""
    return [] if len(some) == len(among) else [f"in={span(some, among)}"]


def merged_order(sequences: Iterable[Sequence[Item]]) -> list[Item]:
    """Each item once. One that the earlier sequences lack goes behind its predecessor."""
    merged: list[Item] = []
    for sequence in sequences:
        position = 0
        for item in sequence:
            if item not in merged:
                merged.insert(position, item)
            position = merged.index(item) + 1
    return merged
