"""Compares what two fresh servers offer: their release, discovery, the fields of OpenAPI, and their default objects."""

import itertools

RBAC = "/apis/rbac.authorization.k8s.io/v1"
FLOW_CONTROL = "/apis/flowcontrol.apiserver.k8s.io/v1"


def release(document):
    return {name: value for name, value in document.items() if name.startswith(("emulation", "minCompatibility"))}


def resources(document):
    return {one["name"]: one for one in document["resources"]}


def fields(document):
    """The fields of each type, and whether they are required."""
    return {
        name: {field: field in schema.get("required", []) for field in schema.get("properties", {})}
        for name, schema in document["components"]["schemas"].items()
    }


def permissions(role):
    """What a role allows, however its rules are grouped and ordered."""
    return {
        " ".join(parts): True
        for rule in role.get("rules") or []
        for parts in itertools.product(
            rule["verbs"], rule.get("apiGroups", [""]), rule.get("resources") or rule["nonResourceURLs"], rule.get("resourceNames", [""]),
        )
    }


def by_name(summary):
    return lambda document: {f"{one['metadata'].get('namespace', '')}/{one['metadata']['name']}": summary(one) for one in document["items"]}


def documents(reference):
    """Each path with the part of its document that is compared."""
    version = reference.call("GET", "/version").json()
    groups = reference.call("GET", "/apis").json()["groups"]
    paths = ["/api/v1", *(f"/apis/{one['groupVersion']}" for group in groups for one in group["versions"])]
    yield "/version", release
    yield "/apis", lambda document: document["groups"]
    yield from ((path, resources) for path in paths)
    # A kube-apiserver that emulates an older release still publishes its own fields.
    if version["minor"] == version["emulationMinor"]:
        yield from ((f"/openapi/v3{path}", fields) for path in paths)
    for plural in ("clusterroles", "roles"):
        yield f"{RBAC}/{plural}", by_name(permissions)
    for plural in ("clusterrolebindings", "rolebindings"):
        yield f"{RBAC}/{plural}", by_name(lambda binding: [binding["roleRef"], binding.get("subjects")])
    for plural in ("flowschemas", "prioritylevelconfigurations"):
        yield f"{FLOW_CONTROL}/{plural}", by_name(lambda one: one["spec"])


def compare(servers, report):
    for path, summary in documents(servers[0]):
        responses = [server.call("GET", path) for server in servers]
        summaries = [summary(one.json()) if one.code == 200 else one.code for one in responses]
        report.record(-1, f"GET {path}", responses[0].code, list(report.comparison.values(*summaries)), {"path": path})
