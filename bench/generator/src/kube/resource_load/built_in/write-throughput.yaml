# Label patches of pods of about 10 KB as JSON, which ten clients watch.
object:
  apiVersion: v1
  kind: Pod
  metadata:
    labels: {app: "app-{{group}}", tier: web, pod-template-hash: "h{{unique}}"}
    annotations: {checksum/config: "{{unique}}{{unique}}", prometheus.io/scrape: "true"}
  spec:
    nodeName: "bench-node-{{group}}"
    volumes: [{name: scratch, emptyDir: {}}]
    containers:
      - name: server
        image: "registry.example/team/server:{{unique}}"
        args: [--port=8080, "--instance={{unique}}"]
        ports: [{name: server, containerPort: 8080}]
        env:
          - {name: DATABASE_URL, value: "postgres://{{unique}}.db.example/orders?sslmode=verify-full"}
          - {name: CACHE_URL, value: "redis://{{unique}}.cache.example:6379"}
          - {name: QUEUE_URL, value: "amqps://{{unique}}.queue.example/orders"}
          - {name: TRACE_URL, value: "https://{{unique}}.trace.example/v1/traces"}
          - {name: SESSION_SALT, value: "{{unique}}{{unique}}"}
          - {name: LOG_LEVEL, value: "info"}
          - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        resources:
          requests: {cpu: 100m, memory: 128Mi}
          limits: {cpu: 500m, memory: 256Mi}
        readinessProbe: {httpGet: {path: /ready, port: 8080}}
        volumeMounts: [{name: scratch, mountPath: /var/cache/server}]
      - name: proxy
        image: "registry.example/team/proxy:{{unique}}"
        args: [--port=8081, "--instance={{unique}}"]
        ports: [{name: proxy, containerPort: 8081}]
        env:
          - {name: DATABASE_URL, value: "postgres://{{unique}}.db.example/orders?sslmode=verify-full"}
          - {name: CACHE_URL, value: "redis://{{unique}}.cache.example:6379"}
          - {name: QUEUE_URL, value: "amqps://{{unique}}.queue.example/orders"}
          - {name: TRACE_URL, value: "https://{{unique}}.trace.example/v1/traces"}
          - {name: SESSION_SALT, value: "{{unique}}{{unique}}"}
          - {name: LOG_LEVEL, value: "info"}
          - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        resources:
          requests: {cpu: 100m, memory: 128Mi}
          limits: {cpu: 500m, memory: 256Mi}
        readinessProbe: {httpGet: {path: /ready, port: 8081}}
        volumeMounts: [{name: scratch, mountPath: /var/cache/proxy}]
      - name: exporter
        image: "registry.example/team/exporter:{{unique}}"
        args: [--port=8082, "--instance={{unique}}"]
        ports: [{name: exporter, containerPort: 8082}]
        env:
          - {name: DATABASE_URL, value: "postgres://{{unique}}.db.example/orders?sslmode=verify-full"}
          - {name: CACHE_URL, value: "redis://{{unique}}.cache.example:6379"}
          - {name: QUEUE_URL, value: "amqps://{{unique}}.queue.example/orders"}
          - {name: TRACE_URL, value: "https://{{unique}}.trace.example/v1/traces"}
          - {name: SESSION_SALT, value: "{{unique}}{{unique}}"}
          - {name: LOG_LEVEL, value: "info"}
          - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        resources:
          requests: {cpu: 100m, memory: 128Mi}
          limits: {cpu: 500m, memory: 256Mi}
        readinessProbe: {httpGet: {path: /ready, port: 8082}}
        volumeMounts: [{name: scratch, mountPath: /var/cache/exporter}]
watchers: 10
watchAccept: protobuf
requests:
  - verb: patch
    patchType: strategic
    patch: {metadata: {labels: {updated: "{{due}}"}}}
