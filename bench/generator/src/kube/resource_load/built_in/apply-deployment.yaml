# Server-side apply of a Deployment with a new image each time. It is paused and has no replicas,
# so that a live cluster starts nothing.
object:
  apiVersion: apps/v1
  kind: Deployment
  metadata:
    labels: {app: "{{name}}", tier: web}
  spec:
    replicas: 0
    paused: true
    selector: {matchLabels: {app: "{{name}}"}}
    template:
      metadata:
        labels: {app: "{{name}}", tier: web}
        annotations: {checksum/config: "{{unique}}{{unique}}"}
      spec:
        containers:
          - name: server
            image: "registry.example/team/server:{{random}}"
            args: [--port=8080, "--instance={{unique}}"]
            ports: [{name: http, containerPort: 8080}]
            env:
              - {name: MODE, value: production}
              - {name: DATABASE_URL, value: "postgres://{{unique}}.db.example/app"}
              - {name: SESSION_SALT, value: "{{unique}}"}
            resources:
              requests: {cpu: 100m, memory: 128Mi}
              limits: {cpu: 500m, memory: 256Mi}
            readinessProbe: {httpGet: {path: /ready, port: 8080}}
requests:
  - verb: apply
