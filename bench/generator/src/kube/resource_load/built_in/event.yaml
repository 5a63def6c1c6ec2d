# The Event that a kubelet posts when it has started a container.
object: |
  {"apiVersion": "v1", "kind": "Event", "metadata": {"name": "{{name}}", "namespace": "{{namespace}}"},
   "involvedObject": {"apiVersion": "v1", "kind": "Pod", "name": "{{numbered}}", "namespace": "{{namespace}}",
     "uid": "5b1c0f4e-8d0a-4a57-9f3e-2f6f0b7d9a11", "resourceVersion": "4711", "fieldPath": "spec.containers{server}"},
   "reason": "Started", "message": "Container started",
   "source": {"component": "kubelet", "host": "bench-node-0000001"},
   "firstTimestamp": "{{time}}", "lastTimestamp": "{{time}}", "count": 1, "type": "Normal",
   "reportingComponent": "kubelet", "reportingInstance": "bench-node-0000001"}
