# A node's Lease, renewed as its kubelet does. Its owner exists, or a garbage collector would
# delete it.
naming: node
object: |
  {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
   "metadata": {"name": "{{name}}", "namespace": "{{namespace}}", "ownerReferences": [{{owner}}]},
   "spec": {"holderIdentity": "{{name}}", "leaseDurationSeconds": 40, "renewTime": "{{now}}"}}
requests:
  - {verb: update, name: lease, set: {renewTime: "{{now}}"}}
