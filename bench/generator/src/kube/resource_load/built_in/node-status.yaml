# A node and its kubelet's status heartbeat. It is cordoned, so that a live cluster sends it no pods.
naming: node
object: |
  {"apiVersion": "v1", "kind": "Node",
   "metadata": {"name": "{{name}}", "labels": {
     "kubernetes.io/hostname": "{{name}}", "kubernetes.io/os": "linux", "kubernetes.io/arch": "amd64"}},
   "spec": {"unschedulable": true},
   "status": {
     "capacity": {"cpu": "8", "ephemeral-storage": "100Gi", "memory": "32Gi", "pods": "110"},
     "allocatable": {"cpu": "8", "ephemeral-storage": "100Gi", "memory": "32Gi", "pods": "110"},
     "addresses": [{"type": "InternalIP", "address": "10.1.0.1"}, {"type": "Hostname", "address": "{{name}}"}],
     "conditions": [
       {"type": "MemoryPressure", "status": "False", "reason": "KubeletHasSufficientMemory",
        "message": "kubelet is fine", "lastHeartbeatTime": "{{time}}", "lastTransitionTime": "{{time}}"},
       {"type": "DiskPressure", "status": "False", "reason": "KubeletHasNoDiskPressure",
        "message": "kubelet is fine", "lastHeartbeatTime": "{{time}}", "lastTransitionTime": "{{time}}"},
       {"type": "PIDPressure", "status": "False", "reason": "KubeletHasSufficientPID",
        "message": "kubelet is fine", "lastHeartbeatTime": "{{time}}", "lastTransitionTime": "{{time}}"},
       {"type": "Ready", "status": "True", "reason": "KubeletReady",
        "message": "kubelet is fine", "lastHeartbeatTime": "{{time}}", "lastTransitionTime": "{{time}}"}]}}
requests:
  - verb: patch
    name: node-status
    pick: any
    subresource: status
    patchType: strategic
    patch: |
      {"status": {
        "$setElementOrder/conditions": [
          {"type": "MemoryPressure"}, {"type": "DiskPressure"}, {"type": "PIDPressure"}, {"type": "Ready"}],
        "conditions": [
          {"lastHeartbeatTime": "{{fastTime}}", "type": "MemoryPressure"},
          {"lastHeartbeatTime": "{{fastTime}}", "type": "DiskPressure"},
          {"lastHeartbeatTime": "{{fastTime}}", "type": "PIDPressure"},
          {"lastHeartbeatTime": "{{fastTime}}", "type": "Ready"}]}}
