"""The CRD, webhooks and policies of the test, and the wait until a server has picked up each of them."""

import time

from ..servers import START_TIMEOUT_S

NAMESPACE = "combinations"
CORE = f"/api/v1/namespaces/{NAMESPACE}"
ADMISSION = "/apis/admissionregistration.k8s.io/v1"
TEXT, NUMBER = {"type": "string"}, {"type": "integer"}


def struct(**properties):
    return {"type": "object", "properties": properties}


def definition(webhooks):
    parts = {
        "type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"],
        "items": {**struct(name=TEXT, weight=NUMBER), "required": ["name"]},
    }

    def version(name, count, **spec):
        schema = struct(spec=struct(parts=parts, **{count: {**NUMBER, "maximum": 8}}, **spec), status=struct(phase=TEXT, count=NUMBER))
        scale = {"specReplicasPath": f".spec.{count}", "statusReplicasPath": ".status.count"}
        return {
            "name": name, "served": True, "storage": name == "v1", "schema": {"openAPIV3Schema": schema},
            "subresources": {"status": {}, "scale": scale},
        }

    return {"metadata": {"name": "widgets.example.com"}, "spec": {
        "group": "example.com", "scope": "Namespaced", "names": {"plural": "widgets", "kind": "Widget"},
        "conversion": {"strategy": "Webhook", "webhook": {"clientConfig": webhooks.client_config("convert"), "conversionReviewVersions": ["v1"]}},
        "versions": [
            version("v1", "size", address=TEXT, colour={**TEXT, "default": "grey"}),
            version("v2", "replicas", endpoint=struct(host=TEXT, port=TEXT), color=TEXT),
        ],
    }}


def rules(version):
    """Matches widgets and autoscalers in one version, so that requests in the other are converted."""
    return [
        {"apiGroups": groups, "apiVersions": [own], "resources": resources, "operations": ["CREATE", "UPDATE", "DELETE"]}
        for groups, own, resources in (
            (["example.com", "autoscaling"], version, ["widgets", "widgets/status", "horizontalpodautoscalers"]),
            ([""], "v1", ["configmaps", "pods"]),
        )
    ]


def hook(webhooks, name, version, **more):
    return {
        "name": f"{name}.example.com", "clientConfig": webhooks.client_config(name), "rules": rules(version),
        "objectSelector": {"matchExpressions": [{"key": "hook", "operator": "Exists"}]},
        "admissionReviewVersions": ["v1"], "sideEffects": "None", "timeoutSeconds": 30, **more,
    }


def binding(name, policy, **spec):
    selector = {"objectSelector": {"matchLabels": {"policy": name}}}
    return {"metadata": {"name": name}, "spec": {"policyName": policy, "matchResources": selector, **spec}}


def objects(webhooks, has_mutating_policies):
    """Each collection and an object to create in it."""
    levels = {"enforce": "baseline", "warn": "restricted", "audit": "restricted"}
    yield "/api/v1/namespaces", {"metadata": {"name": NAMESPACE, "labels": {f"pod-security.kubernetes.io/{mode}": level for mode, level in levels.items()}}}
    yield f"{CORE}/serviceaccounts", {"metadata": {"name": "default"}, "automountServiceAccountToken": False}
    yield f"{CORE}/configmaps", {"metadata": {"name": "parameters"}, "data": {"tier": "gold"}}
    yield "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition(webhooks)
    named = {"metadata": {"name": "all"}}
    yield f"{ADMISSION}/mutatingwebhookconfigurations", {
        **named, "webhooks": [hook(webhooks, "first", "v1", reinvocationPolicy="IfNeeded"), hook(webhooks, "second", "v2")],
    }
    not_dry = [{"name": "stored", "expression": "!request.dryRun || request.name == 'probe'"}]
    yield f"{ADMISSION}/validatingwebhookconfigurations", {**named, "webhooks": [hook(webhooks, "validate", "v2", matchConditions=not_dry)]}
    yield f"{ADMISSION}/validatingadmissionpolicies", {**named, "spec": {
        "paramKind": {"apiVersion": "v1", "kind": "ConfigMap"}, "matchConstraints": {"resourceRules": rules("v2")},
        "variables": [{"name": "subject", "expression": "object == null ? oldObject : object"}],
        "validations": [{
            "expression": "variables.subject.metadata.labels.?tier.orValue('') == params.data.tier", "reason": "Forbidden",
            "messageExpression": "request.operation + ' of ' + variables.subject.apiVersion + ' needs the tier ' + params.data.tier",
        }],
        "auditAnnotations": [{"key": "requested", "valueExpression": "string(request.requestKind.version)"}],
    }}
    parameters = {"name": "parameters", "namespace": NAMESPACE, "parameterNotFoundAction": "Deny"}
    for name, actions in (("deny", ["Deny", "Audit"]), ("warn", ["Warn", "Audit"])):
        yield f"{ADMISSION}/validatingadmissionpolicybindings", binding(name, "all", validationActions=actions, paramRef=parameters)
    if has_mutating_policies:
        patch = "[JSONPatch{op: 'add', path: '/metadata/labels/mutated', value: string(object.kind)}]"
        yield f"{ADMISSION}/mutatingadmissionpolicies", {**named, "spec": {
            "matchConstraints": {"resourceRules": [{**rules("v1")[1], "operations": ["CREATE", "UPDATE"]}]},
            "reinvocationPolicy": "Never", "mutations": [{"patchType": "JSONPatch", "jsonPatch": {"expression": patch}}],
        }}
        yield f"{ADMISSION}/mutatingadmissionpolicybindings", binding("mutate", "all")


def probes(has_mutating_policies):
    """For each configuration, a request and a text that its response has once the server applies it."""
    def dry_run(plural, spec=None, **labels):
        return "POST", f"{CORE}/{plural}?dryRun=All", {"metadata": {"name": "probe", "labels": labels}, **({"spec": spec} if spec else {})}

    for version in ("v1", "v2"):
        yield ("GET", f"/apis/example.com/{version}/namespaces/{NAMESPACE}/widgets"), "WidgetList"
        yield ("GET", f"/apis/example.com/{version}"), "widgets/scale"
    yield dry_run("configmaps", hook="deny-second"), "denied by second"
    yield dry_run("configmaps", hook="deny-validate"), "denied by validate"
    yield dry_run("configmaps", policy="deny"), "needs the tier gold"
    yield dry_run("configmaps", policy="warn"), "needs the tier gold"
    yield dry_run("pods", {"containers": [{"name": "c", "image": "i"}]}), "would violate PodSecurity"
    if has_mutating_policies:
        yield dry_run("configmaps", policy="mutate"), '"mutated"'


def configure(server, webhooks, has_mutating_policies):
    for path, body in objects(webhooks, has_mutating_policies):
        response = server.call("POST", path, body)
        if response.code != 201:
            raise SystemExit(f"{server.name}: POST {path}: {response.body!r}")


def wait_until_configured(server, has_mutating_policies):
    deadline = time.monotonic() + START_TIMEOUT_S
    for request, text in probes(has_mutating_policies):
        while text not in (response := server.call(*request)).body.decode() + "".join(response.warnings):
            if time.monotonic() > deadline:
                raise SystemExit(f"{server.name}: no {text!r} in {response}")
            time.sleep(0.05)
