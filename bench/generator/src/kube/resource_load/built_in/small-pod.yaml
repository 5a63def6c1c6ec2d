# A bound pod of two containers. The label `set` has its node's name.
object: |
  {"apiVersion": "v1", "kind": "Pod",
   "metadata": {"name": "{{name}}", "namespace": "{{namespace}}",
     "labels": {"set": "{{podNode}}", "app": "bench", "tier": "web"}},
   "spec": {"nodeName": "{{podNode}}", "schedulerName": "mainstay-bench", "automountServiceAccountToken": false,
     "containers": [
       {"name": "server", "image": "registry.example/app/server:1.2.3",
        "env": [{"name": "MODE", "value": "production"}], "ports": [{"containerPort": 8080}],
        "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"cpu": "500m", "memory": "256Mi"}}},
       {"name": "sidecar", "image": "registry.example/app/sidecar:1.2.3",
        "env": [{"name": "MODE", "value": "production"}], "ports": [{"containerPort": 8080}],
        "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"cpu": "500m", "memory": "256Mi"}}}]}}
