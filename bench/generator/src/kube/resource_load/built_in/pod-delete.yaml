# A pod without a node, which one request removes.
naming: serial
object: |
  {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "{{name}}", "namespace": "{{namespace}}"},
   "spec": {"schedulerName": "mainstay-bench", "automountServiceAccountToken": false,
     "containers": [{"name": "server", "image": "registry.example/app/server:1.2.3"}]}}
requests:
  - {verb: create, pick: any, then: [{verb: delete}]}
