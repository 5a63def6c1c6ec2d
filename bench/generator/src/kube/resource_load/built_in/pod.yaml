# A running pod of about 5 KB as JSON. Each group of 20 shares the label `app`.
object:
  apiVersion: v1
  kind: Pod
  metadata:
    labels: {app: "app-{{group}}", tier: web, pod-template-hash: "h{{unique}}"}
    annotations: {checksum/config: "{{unique}}{{unique}}", prometheus.io/scrape: "true"}
  spec:
    nodeName: "bench-node-{{group}}"
    containers:
      - name: server
        image: "registry.example/team/server:{{unique}}"
        args: [--port=8080, "--instance={{unique}}"]
        ports: [{name: http, containerPort: 8080}]
        env:
          - {name: MODE, value: production}
          - {name: DATABASE_URL, value: "postgres://{{unique}}.db.example/app"}
          - {name: SESSION_SALT, value: "{{unique}}"}
          - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        resources:
          requests: {cpu: 100m, memory: 128Mi}
          limits: {cpu: 500m, memory: 256Mi}
        readinessProbe: {httpGet: {path: /ready, port: 8080}}
status:
  phase: Running
  hostIP: 198.18.0.1
  podIP: 198.19.0.1
  conditions:
    - {type: Ready, status: "True", lastTransitionTime: "2025-01-01T00:00:00Z"}
    - {type: ContainersReady, status: "True", lastTransitionTime: "2025-01-01T00:00:00Z"}
  containerStatuses:
    - name: server
      ready: true
      restartCount: 0
      image: registry.example/team/server
      imageID: "registry.example/team/server@sha256:{{unique}}{{unique}}{{unique}}{{unique}}"
      containerID: "containerd://{{unique}}{{unique}}{{unique}}{{unique}}"
      state: {running: {startedAt: "2025-01-01T00:00:00Z"}}
