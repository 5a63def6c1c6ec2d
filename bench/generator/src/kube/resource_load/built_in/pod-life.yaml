# The life of a pod: a controller creates it, the scheduler binds it, and the kubelet runs it.
naming: serial
object: |
  {"apiVersion": "v1", "kind": "Pod",
   "metadata": {"name": "{{name}}", "namespace": "{{namespace}}",
     "labels": {"app": "bench", "tier": "web"}},
   "spec": {"schedulerName": "mainstay-bench", "automountServiceAccountToken": false,
     "containers": [
       {"name": "server", "image": "registry.example/app/server:1.2.3",
        "env": [{"name": "MODE", "value": "production"}], "ports": [{"containerPort": 8080}],
        "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"cpu": "500m", "memory": "256Mi"}}},
       {"name": "sidecar", "image": "registry.example/app/sidecar:1.2.3",
        "env": [{"name": "MODE", "value": "production"}], "ports": [{"containerPort": 8080}],
        "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"cpu": "500m", "memory": "256Mi"}}}]}}
requests:
  - verb: create
    name: pod-create
    pick: any
    then:
      - verb: create
        name: pod-bind
        subresource: binding
        body: |
          {"apiVersion": "v1", "kind": "Binding", "metadata": {"name": "{{name}}", "namespace": "{{namespace}}"},
           "target": {"apiVersion": "v1", "kind": "Node", "name": "{{node}}"}}
      - verb: patch
        name: pod-status
        subresource: status
        patchType: strategic
        patch: |
          {"status": {"phase": "Running", "podIP": "10.2.0.7", "startTime": "{{time}}",
            "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": "{{time}}"}]}}
      - {verb: delete, name: pod-delete}
