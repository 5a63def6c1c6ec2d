# 1, 3 or 5. It cannot be changed after the installation.
members: 3
# Run no pods, and keep the volumes.
stopped: false
# The pause between pods in an update. It outlasts the DNS caches that have a member's old address.
minReadySeconds: 30

image:
  repository: localhost/mainstay
  # The chart's version by default.
  tag: ""
  # sha256:..., which takes precedence over the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

kubernetes:
  # Serve the Kubernetes API on port 6443, beside etcd's.
  enabled: false
  # A quoted release such as "1.35". Without it, the cluster keeps the one that it has.
  release: ""
  serviceClusterIPRange: 10.96.0.0/16

# The memory limit is the server's budget. Kubernetes also takes it as the request, unless you set one.
resources:
  requests:
    cpu: 100m
  limits:
    memory: 1Gi

persistence:
  size: 8Gi
  # The cluster's default if empty.
  storageClass: ""
  # The data directory on each volume. A restore needs a new name.
  directory: data

tls:
  # Further DNS names and IP addresses by which clients reach the Service.
  extraNames: []
  extraAddresses: []
  # Your own Secrets with ca.crt, tls.crt and tls.key, in place of generated ones.
  serverSecret: ""
  peerSecret: ""

# The account of the members and of a restore. Its annotations can give them a role for the bucket.
serviceAccount:
  create: false
  # The release's name if it is created, and otherwise the namespace's default.
  name: ""
  annotations: {}

service:
  type: ClusterIP
  annotations: {}

# Backups are taken if either `url` or `existingClaim` is set.
backup:
  # s3://BUCKET/PREFIX, and a Secret with AWS_ACCESS_KEY_ID and the other variables.
  url: ""
  credentialsSecret: ""
  # A PersistentVolumeClaim that all members can mount.
  existingClaim: ""
  interval: 1h
  retention: 24
  # Archive the WAL too, for restoring to a point in time.
  archive: false
  # Public age keys. A bucket needs one with kubernetes.enabled, whose backups include the CA.
  encryptTo: []

restore:
  # Restore the latest state into persistence.directory. The members must be stopped.
  enabled: false
  # Another backup or location, in the bucket or below /backups on the claim. End a location with a slash.
  from: ""
  # A Secret with the private age key as backup.key.
  identitySecret: ""
  # Further flags of `mainstayctl restore`, such as --history=ID.
  extraArgs: []

monitoring:
  # A ServiceMonitor and the alerts, for the Prometheus operator.
  enabled: false
  # The labels by which your Prometheus selects them.
  labels: {}
  # A Secret with ca.crt, tls.crt and tls.key of a user in the served cluster's group system:monitoring.
  # With it, the Kubernetes port is scraped.
  kubernetesSecret: ""

# With `required`, no two members share a node. With `preferred`, they do if they must.
antiAffinity: preferred
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}
# Also for the pods of a restore.
podLabels: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault

clusterDomain: cluster.local

# Further flags of the server, and volumes for the files that they name.
extraArgs: []
extraVolumes: []
extraVolumeMounts: []
