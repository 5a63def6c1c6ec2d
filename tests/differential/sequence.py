"""One sequence of requests: the life of one object, on both servers at once, or on the reference alone for a recording."""

import json
import random
import time
from urllib.parse import quote, urlencode

from . import protobuf, values
from .compare import by_manager
from .edits import Edit, Generator, edited, json_patch, merge_patch, strategic_patch
from .seeds import STATUS_SEEDS
from .servers import Request

WRITES = ["update", "update", "merge patch", "JSON patch", "strategic patch", "apply"]
PATCH_TYPES = {
    "merge patch": "application/merge-patch+json",
    "JSON patch": "application/json-patch+json",
    "strategic patch": "application/strategic-merge-patch+json",
    "apply": "application/apply-patch+yaml",
}
# Where the edits of a request to each subresource concentrate.
FOCUS = {
    "status": ("status",),
    "approval": ("status", "conditions"),
    "finalize": ("spec", "finalizers"),
    "resize": ("spec", "containers", "resources"),
    "ephemeralcontainers": ("spec", "ephemeralContainers"),
}
TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
METADATA = "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io"
CONTROLLER_TIMEOUT_S = 20


class Diverged(Exception):
    """The stored objects may differ, so later comparisons would only repeat that."""


def repeats_a_manager(objects):
    lists = (one.get("metadata", {}).get("managedFields", []) for one in objects)
    return any(key.endswith(" again") for entries in lists for key in by_manager(entries))


def rewritten(results, stored):
    """For each server, whether a write made a new resourceVersion."""
    return [new["metadata"].get("resourceVersion") != old["metadata"]["resourceVersion"] for new, old in zip(results, stored)]


def differ_by_the_second(results, stored, sent):
    """Whether a write changed only the time of a manager, which the other server already had in the second of `sent`."""
    def split(one):
        managers = by_manager(one["metadata"].get("managedFields", []))
        timeless = {key: {**entry, "time": None} for key, entry in managers.items()}
        rest = {**one, "metadata": {**one["metadata"], "resourceVersion": None, "managedFields": timeless}}
        return {key: entry.get("time", "") for key, entry in managers.items()}, rest

    writer = rewritten(results, stored).index(True)
    (new_times, new), (old_times, old), (kept_times, _) = map(split, (results[writer], stored[writer], results[1 - writer]))
    renewed = [key for key in new_times if new_times[key] != old_times.get(key)]
    second = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(sent))
    return new == old and bool(renewed) and all(kept_times.get(key, "") >= second for key in renewed)


class Sequence:
    def __init__(self, servers, schema, report, resource, seed, number):
        self.servers, self.schema, self.report, self.resource = servers, schema, report, resource
        self.random, self.number = random.Random(f"{seed}/{number}"), number
        self.name = resource.name.format(n=number % 65536 if ":" in resource.name else number)
        self.path = f"{resource.collection}/{quote(self.name)}"
        self.type_name = schema.type_of(resource.api_version, resource.kind)
        self.identity = {"apiVersion": resource.api_version, "kind": resource.kind, "metadata": {"name": self.name}}
        seed = self.random.choice(resource.seeds)
        self.manifest = {**seed, **self.identity, "metadata": {**seed.get("metadata", {}), "name": self.name}}
        self.stored = None
        """Each server's copy of the object, while it exists."""
        self.facts = {"minor": schema.minor}
        """What `known_differences.txt` may ask about the sequence so far."""

    def chance(self, probability):
        return self.random.random() < probability

    def edits(self, current, counts, focus=(), type_name=None, hostilities=(0, 0, 0, 0.15, 0.5)):
        generator = Generator(self.schema, self.random, self.random.choice(hostilities))
        return generator.edits(type_name or self.type_name, current, self.random.choice(counts), focus)

    def user_headers(self):
        """Impersonates a node for some requests: often for the resources that kubelets write."""
        if not self.chance(0.15 if self.resource.written_by_nodes else 0.01):
            return {}
        node = "node-1" if self.resource.kind == "Pod" or self.chance(0.2) else self.name
        return {"Impersonate-User": f"system:node:{node}", "Impersonate-Group": "system:nodes"}

    def exchange(self, action, method, path, bodies=(None, None), headers=None, query=None, is_malformed=False):
        """Sends each server its body, compares the responses, and returns the decoded ones if both succeeded."""
        headers, query = dict(headers or {}), query or {}
        use_protobuf = method in ("POST", "PUT") and self.chance(0.25) and not is_malformed
        if use_protobuf:
            headers["Content-Type"] = protobuf.MEDIA_TYPE
        url = f"{path}?{urlencode(query)}" if query else path
        sent = time.time()
        for server, body in zip(self.servers, bodies):
            data = b"" if body is None else protobuf.encode(self.schema, body) if use_protobuf else json.dumps(body).encode()
            server.send(Request(method, url, data, headers))
        responses = [server.receive() for server in self.servers]
        decoded = [
            protobuf.decode(self.schema, one.body) if one.content_type == protobuf.MEDIA_TYPE else one.json()
            for one in responses
        ]
        succeeded = [one.code < 300 for one in responses]
        if len(self.servers) == 1:
            self.report.count(responses[0].code)
            return decoded if succeeded[0] else None
        found = self.report.comparison.responses(responses, decoded)
        is_write = method != "GET" and "dryRun" not in query
        if is_write and all(succeeded) and self.stored and decoded[0].get("kind") == self.resource.kind and not found:
            wrote = rewritten(decoded, self.stored)
            if wrote[0] != wrote[1]:
                if differ_by_the_second(decoded, self.stored, sent):
                    raise Diverged
                found.append(f"new resourceVersion: expected {wrote[0]}, got {wrote[1]}")
        if is_write and all(succeeded) and method == "PUT" and path.endswith("/status") and not bodies[0]["metadata"].get("labels"):
            self.facts["status_without_labels"] = True
        user = " as node" if "Impersonate-User" in headers else ""
        label = f"{self.resource.plural}{path.removeprefix(self.path) if path.startswith(self.path) else ''} {action}{user}"
        self.report.record(self.number, label, responses[0].code, found, {
            **self.facts,
            "codes": [one.code for one in responses],
            "is_wording": bool(found) and self.report.comparison.differ_only_in_wording(responses, decoded),
            "responses": [one.get("message", "") for one in decoded],
            "repeats_a_manager": repeats_a_manager(decoded[:1]) if found else False,
            "method": method, "path": url, "headers": headers, "body": bodies[0], "stored": self.stored and self.stored[0],
        })
        shows_stored = is_write or action == "get"
        if shows_stored and any(succeeded) and any("warning" not in line.split(":")[0] for line in found):
            raise Diverged
        return decoded if all(succeeded) else None

    def write_options(self, dry_run=False):
        query = {"fieldManager": self.random.choice(["one", "one", "two"])}
        if dry_run or self.resource.dry_run_only or self.chance(0.1):
            query["dryRun"] = "All"
        if self.chance(0.1):
            query["fieldValidation"] = self.random.choice(["Strict", "Strict", "Warn", "Ignore"])
        return query

    def malformed_edits(self, current):
        """Rarely, an edit that does not follow the schema."""
        return [Generator(self.schema, self.random, 0).malformed_edit(current)] if self.chance(0.04) else []

    def try_create(self):
        """A dry run with many edits, which exercises defaults and validation."""
        edits = self.edits(self.manifest, [1, 2, 4, 8])
        if self.chance(0.05):
            edits.append(Edit("set", ["metadata", "name"], self.random.choice([*values.SUSPICIOUS_STRINGS, "a.static.k8s.io"])))
        elif self.chance(0.03):
            edits += [Edit("remove", ["metadata", "name"]), Edit("set", ["metadata", "generateName"], self.random.choice(["gen-", "Gen-"]))]
        body = edited(self.manifest, edits)
        malformed = self.malformed_edits(body)
        bodies = [edited(body, malformed)] * 2
        request = ("create by update", "PUT", self.path) if self.chance(0.08) and self.name else ("create", "POST", self.resource.collection)
        self.exchange(*request, bodies, self.user_headers(), self.write_options(True), bool(malformed))

    def create(self):
        candidates = [] if self.resource.dry_run_only else [edited(self.manifest, self.edits(self.manifest, [1, 2, 3], hostilities=[0]))]
        for body in [*candidates, self.manifest]:
            if self.chance(0.25):
                headers = {"Content-Type": PATCH_TYPES["apply"]}
                self.stored = self.exchange("apply", "PATCH", self.path, [body] * 2, headers, {"fieldManager": "one"})
            else:
                self.stored = self.exchange("create", "POST", self.resource.collection, [body] * 2, {}, {"fieldManager": "one"})
            if self.stored:
                self.manifest = body
                return

    def wait_for_controller(self):
        deadline = time.monotonic() + CONTROLLER_TIMEOUT_S
        for index, server in enumerate(self.servers):
            while not self.stored[index].get("status", {}).get("conditions") and time.monotonic() < deadline:
                time.sleep(0.05)
                self.stored[index] = server.call("GET", self.path).json()

    def write(self, path, current, edits, type_name, manifest, verbs=WRITES):
        """Sends the edits as an update or as one of the four patch types. Returns the results of a real write."""
        verb, query, headers = self.random.choice(verbs), self.write_options(), self.user_headers()
        # The generator of strategic patches needs a document that follows the schema.
        malformed = [] if verb == "strategic patch" else self.malformed_edits(edited(manifest, edits))
        edits = [*edits, *malformed]
        if verb == "update":
            if self.chance(0.15):
                edits = [*edits, self.random.choice([
                    Edit("remove", ["metadata", "resourceVersion"]),
                    Edit("remove", ["metadata", "managedFields"]),
                    Edit("set", ["metadata", "resourceVersion"], "1"),
                    Edit("set", ["metadata", "uid"], values.STRINGS["uid"][0]),
                ])]
            # `kubectl replace` sends the manifest, without what the server has filled in.
            bases = [manifest] * 2 if self.chance(0.15) else current
            bodies = [edited(one, edits) for one in bases]
        elif verb == "apply":
            bodies = [edited(manifest, edits)] * 2
            query["force"] = self.random.choice(["true", "true", "false"])
        elif verb == "strategic patch":
            bodies = [strategic_patch(self.schema, type_name, one, edited(one, edits)) for one in current]
        else:
            make = merge_patch if verb == "merge patch" else json_patch
            bodies = [make(one, edited(one, edits)) for one in current]
        if verb != "update":
            headers["Content-Type"] = PATCH_TYPES[verb]
        result = self.exchange(verb, "PUT" if verb == "update" else "PATCH", path, bodies, headers, query, bool(malformed))
        return None if "dryRun" in query else result

    def change(self, subresource=""):
        focus, start = FOCUS.get(subresource, ()), []
        if focus[:1] == ("status",) and self.resource.kind in STATUS_SEEDS and self.chance(0.4):
            start = [Edit("set", ["status"], self.random.choice(STATUS_SEEDS[self.resource.kind]))]
        elif not subresource and self.chance(0.1):
            other = self.random.choice(self.resource.seeds)
            start = [Edit("set", [key], value) for key, value in other.items() if key != "metadata"]
        edits = start + self.edits(edited(self.stored[0], start), [0, 1, 1, 1, 1, 2, 2, 4], focus)
        manifest = {**self.identity, "status": {}} if subresource == "status" and self.chance(0.5) else self.manifest
        path = f"{self.path}/{subresource}" if subresource else self.path
        verbs = ["update"] if subresource == "finalize" else WRITES
        result = self.write(path, self.stored, edits, self.type_name, manifest, verbs)
        if result:
            self.stored = result
            if "deletionTimestamp" in result[0]["metadata"]:
                self.read()

    def scale(self):
        path, type_name = f"{self.path}/scale", self.schema.type_of("autoscaling/v1", "Scale")
        current = self.exchange("get", "GET", path)
        if current:
            manifest = {**self.identity, "apiVersion": "autoscaling/v1", "kind": "Scale", "spec": {"replicas": 1}}
            result = self.write(path, current, self.edits(current[0], [1, 1, 2], ("spec",), type_name), type_name, manifest)
            if result and result[0]["spec"] == current[0]["spec"] and rewritten(result, current) == [True, False]:
                self.facts["rewritten_by_scale"] = True
            self.read()

    def post_to_pod(self, subresource):
        if subresource == "binding":
            body = {**self.identity, "kind": "Binding", "target": {"name": "node-1"}}
        else:
            body = {**self.identity, "apiVersion": "policy/v1", "kind": "Eviction", "deleteOptions": self.delete_options()}
        if subresource == "binding" and self.chance(0.5):
            body = edited(body, self.edits(body, [1], type_name=self.schema.type_of("v1", "Binding")))
        self.exchange("create", "POST", f"{self.path}/{subresource}", [body] * 2)
        self.read()

    def read(self):
        self.stored = self.exchange("get", "GET", self.path)

    def delete_options(self):
        choices = {
            "gracePeriodSeconds": [0, 1, 60, -1],
            "propagationPolicy": ["Orphan", "Background", "Foreground"],
            "preconditions": [{"uid": values.STRINGS["uid"][0]}, {}],
        }
        return {name: self.random.choice(options) for name, options in choices.items() if self.chance(0.25)}

    def delete(self):
        query = {"dryRun": "All"} if self.resource.dry_run_only else {}
        options = {**self.delete_options(), **({"dryRun": ["All"]} if query else {})}
        self.exchange("delete", "DELETE", self.path, [options] * 2, self.user_headers(), query)
        self.read()

    def step(self):
        draw, subresources = self.random.random(), self.resource.subresources
        if draw < 0.08:
            self.exchange("get table", "GET", self.path, headers={"Accept": TABLE}, query={"includeObject": "None"})
        elif draw < 0.09:
            self.exchange("get metadata", "GET", self.path, headers={"Accept": METADATA})
        elif draw < 0.12:
            self.exchange("get protobuf", "GET", self.path, headers={"Accept": protobuf.MEDIA_TYPE})
        elif draw < 0.15:
            self.delete()
        elif draw < 0.55 and subresources:
            subresource = self.random.choice(subresources)
            if subresource == "scale":
                self.scale()
            elif subresource in ("binding", "eviction"):
                self.post_to_pod(subresource)
            else:
                self.change(subresource)
        else:
            self.change()

    def compare_events(self, created):
        """Replays the object's history with a watch from its creation."""
        histories = []
        for index, server in enumerate(self.servers):
            first = created[index]["metadata"]["resourceVersion"]
            last = self.stored[index]["metadata"]["resourceVersion"] if self.stored else None
            query = {"watch": "1", "resourceVersion": first, "fieldSelector": f"metadata.name={self.name}", "timeoutSeconds": 20}
            histories.append([] if first == last else server.watch(
                f"{self.resource.collection}?{urlencode(query)}",
                lambda event, last=last: event.get("type") == "DELETED" or event.get("object", {}).get("metadata", {}).get("resourceVersion") == last,
            ))
        if len(histories) == 1:
            return self.report.count(200)
        kinds = [[event.get("type") for event in events] for events in histories]
        compared = kinds if kinds[0] != kinds[1] else histories
        self.report.record(self.number, f"{self.resource.plural} watch", 200, list(self.report.comparison.values(*compared, "events")), {
            **self.facts,
            "repeats_a_manager": repeats_a_manager(event["object"] for event in histories[0]),
        })

    def clean_up(self):
        patch = {"Content-Type": PATCH_TYPES["merge patch"]}
        for server in [one for one in self.servers if one.is_running and not self.resource.create_only]:
            for _ in range(2):
                reply = server.call("DELETE", self.path, {"gracePeriodSeconds": 0, "propagationPolicy": "Background"})
                if reply.code != 200 or not reply.json()["metadata"].get("finalizers"):
                    break
                server.call("PATCH", self.path, {"metadata": {"finalizers": None}}, patch)

    def run(self):
        try:
            for _ in range(self.random.randint(2, 6)):
                self.try_create()
            if self.resource.create_only:
                return
            self.create()
            if not self.stored:
                return
            if self.resource.has_controller:
                self.wait_for_controller()
            created = self.stored
            for _ in range(self.random.randint(8, 24)):
                if self.stored:
                    self.step()
            if self.stored:
                self.delete()
            if self.chance(0.5) and not self.resource.dry_run_only:
                self.compare_events(created)
        except Diverged:
            pass
        finally:
            self.clean_up()
