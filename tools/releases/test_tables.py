"""Makes the tables of two small releases, of which the second has only its libraries."""

import base64
import hashlib
import json
import tempfile
import unittest
from pathlib import Path

from . import declared, resources, roles, schema
from .release import Release, find_releases

THING = """
// +genclient
// +k8s:prerelease-lifecycle-gen:introduced=1.32

// Thing is a kind.
type Thing struct {
	// +required
	// +k8s:beta(since: "1.37")=+k8s:required
	// +k8s:alpha(since: "1.37")=+k8s:maxBytes=3
	Mode Mode `json:"mode,omitempty" protobuf:"bytes,1,opt,name=mode"`
	Source `json:",inline" protobuf:"bytes,2,opt,name=source"`
	// +listType=map
	// +listMapKey=path
	// +k8s:optional
	// +k8s:maxItems=2
	Sources []Source `json:"sources,omitempty" patchStrategy:"merge" patchMergeKey:"path" protobuf:"bytes,3,rep,name=sources"`
NEW_FIELD}

type Source struct {
	// +optional
	Path *string `json:"path" protobuf:"bytes,7,opt,name=path"`
}

// +enum
// +k8s:enum
type Mode string

const (
	Fast Mode = "Fast"
	Slow      = Mode("Slow")
)
"""
NEW_FIELD = '\t// +k8s:minimum=1\n\tCount int32 `json:"count,omitempty" protobuf:"varint,4,opt,name=count"`\n'
PRIORITIES = '{Group: "toys.k8s.io", Version: "v1"}: {Group: 9, Version: 2}, {Group: "toys.k8s.io", Version: "v1beta1"}: {Group: 9, Version: 1}'
ROLE = {"metadata": {"name": "player", "labels": {}}, "rules": [{"verbs": ["get"], "apiGroups": [""], "resources": ["a", "b"]}]}
BINDING = {"metadata": {"name": "players"}, "roleRef": {"name": "player"}, "subjects": [{"kind": "Group", "name": "all"}]}


def sources(new_field: str) -> dict[str, str]:
    """The text of each file."""
    stored = base64.b64encode(hashlib.sha256(b"toys.k8s.io/v1beta1/Thing").digest()[:8]).decode()
    row = {"name": "things", "kind": "Thing", "namespaced": False, "verbs": ["get"], "storageVersionHash": stored}
    files = {"1.37/pkg/controlplane/apiserver/aggregator.go": PRIORITIES, "1.37/cmd/kube-apiserver/app/aggregator.go": ""}
    for version in ("v1", "v1beta1"):
        files[f"1.37/api/discovery/apis__toys__{version}.json"] = json.dumps({"groupVersion": f"toys.k8s.io/{version}", "resources": [row]})
        files[f"1.37/staging/src/k8s.io/api/toys/{version}/types.go"] = THING.replace("NEW_FIELD", "")
        files[f"1.38/staging/src/k8s.io/api/toys/{version}/types.go"] = THING.replace("NEW_FIELD", new_field)
    for name in [*roles.ROLE_FILES, *roles.BINDING_FILES]:
        items = {"cluster-roles": [ROLE], "cluster-role-bindings": [BINDING]}.get(name, [])
        files[f"1.37/{roles.DIRECTORY}/{name}.yaml"] = json.dumps({"items": items})
    return files


def lines_below(name: str, lines: list[str]) -> list[str]:
    rest = lines[[line.split(" ")[0] for line in lines].index(name) + 1:]
    return rest[:[line[0] != " " for line in [*rest, "end"]].index(True)]


class Tables(unittest.TestCase):
    def releases(self, new_field: str = NEW_FIELD) -> tuple[Release, ...]:
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in sources(new_field).items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        return tuple(find_releases(root))

    def test_a_type_has_the_fields_of_all_releases(self) -> None:
        releases = self.releases()
        self.assertEqual(lines_below("io.k8s.api.toys.v1.Thing", schema.table_lines(releases)), [
            " count int32 #4 value",
            " mode string #1 required value omitted",
            " path string #2.7 always",
            " sources [path]io.k8s.api.toys.v1.Source #3 merge key=path",
        ])
        self.assertEqual(schema.lifetime_lines(releases), ["io.k8s.api.toys.v1.Thing count exists 1.38-"])
        self.assertIn('io.k8s.api.toys.v1.Thing mode enum - ["Fast","Slow"]', schema.published_lines(releases))

    def test_a_beta_version_ends_and_the_stable_one_is_then_stored(self) -> None:
        self.assertEqual(resources.resource_lines(self.releases()), [
            "toys.k8s.io/v1 things Thing Cluster verbs=get stored_as@-1.37=toys.k8s.io/v1beta1/Thing",
            "toys.k8s.io/v1beta1 things Thing Cluster off verbs=get in=-1.37",
        ])

    def test_only_rules_that_can_fail_are_listed(self) -> None:
        self.assertEqual(lines_below("io.k8s.api.toys.v1.Thing", declared.rule_lines(self.releases())), [
            " mode value required enum=Fast|Slow",
            " sources list optional maxItems=2",
            " count value minimum=1 in=1.38-",
        ])

    def test_an_unknown_rule_is_not_passed_over(self) -> None:
        with self.assertRaisesRegex(SystemExit, "count has a rule that the table has no word for"):
            declared.rule_lines(self.releases(NEW_FIELD.replace("minimum", "multipleOf")))

    def test_a_role_has_its_rules_and_bindings(self) -> None:
        self.assertEqual(roles.role_lines(self.releases()), ["", "role player", " get groups=core resources=a,b", "as players to Group:all"])
