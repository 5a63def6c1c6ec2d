"""The audit log of one server."""

import json
import os
import time

from ..servers import REQUEST_TIMEOUT_S

POLICY = {
    "apiVersion": "audit.k8s.io/v1", "kind": "Policy",
    "rules": [
        {"level": "Metadata", "users": ["admin"], "verbs": ["get"], "omitStages": ["RequestReceived"]},
        {"level": "Request", "users": ["admin"], "resources": [{"group": "", "resources": ["pods"]}], "omitManagedFields": True},
        {"level": "RequestResponse", "users": ["admin"]},
    ],
}
# Only slow requests have these annotations.
LATENCY = "apiserver.latency.k8s.io/"


class AuditLog:
    def __init__(self, stack, directory, name, rules=POLICY):
        policy, path = (os.path.join(directory, f"{name}-audit.{suffix}") for suffix in ("json", "log"))
        with open(policy, "w") as file:
            json.dump(rules, file)
        self.flags = [f"--audit-policy-file={policy}", f"--audit-log-path={path}", "--audit-log-maxsize=10000"]
        self.file, self.rest = stack.enter_context(open(path, "a+")), ""

    def events(self, audit_id):
        """The events of the newest request. Its last one may be written after its response."""
        events, deadline = [], time.monotonic() + REQUEST_TIMEOUT_S
        while not any(event["stage"] == "ResponseComplete" for event in events) and time.monotonic() < deadline:
            *lines, self.rest = (self.rest + self.file.read()).split("\n")
            events += (event for event in map(json.loads, lines) if event["auditID"] == audit_id)
            if not lines:
                time.sleep(0.002)
        for event in events:
            event["annotations"] = {key: value for key, value in event.get("annotations", {}).items() if not key.startswith(LATENCY)}
            for status in (event.get("responseStatus", {}), event.get("responseObject", {})):
                # kube-apiserver orders conflicts by map iteration. The message repeats them.
                if causes := status.get("details", {}).get("causes"):
                    causes.sort(key=lambda cause: sorted(cause.items()))
                    del status["message"]
        return events
