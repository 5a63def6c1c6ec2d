# The resources that a replay writes, and the object that it makes up for each. None of these starts
# a container, provisions anything, grants a right or selects an object.
#
#   created   fields that a create takes from the logged body
#   changed   fields that an update or a patch takes from it
#   podSpec   where a pod's spec is; its containers come from the log
- {apiVersion: v1, resource: namespaces, scope: cluster,
   object: {metadata: {labels: {app.kubernetes.io/managed-by: mainstay-bench}}}}
- apiVersion: v1
  resource: nodes
  scope: cluster
  object:
    spec: {unschedulable: true}
    status:
      capacity: {cpu: "8", memory: 32Gi, pods: "110"}
      conditions:
        - {type: MemoryPressure, status: "False"}
        - {type: DiskPressure, status: "False"}
        - {type: PIDPressure, status: "False"}
        - {type: Ready, status: "True"}
- {apiVersion: v1, resource: pods, podSpec: /spec, changed: [/status/phase], object: {}}
- {apiVersion: v1, resource: podtemplates, podSpec: /template/spec, object: {}}
- {apiVersion: v1, resource: configmaps, created: [/data, /binaryData], changed: [/data, /binaryData],
   object: {data: {value: made up}}}
- {apiVersion: v1, resource: secrets, object: {stringData: {value: made up}}}
- {apiVersion: v1, resource: serviceaccounts, object: {}}
- {apiVersion: v1, resource: services, object: {spec: {ports: [{port: 80}]}}}
- {apiVersion: v1, resource: resourcequotas, object: {}}
- {apiVersion: v1, resource: limitranges, object: {spec: {limits: []}}}
- apiVersion: v1
  resource: endpoints
  object:
    metadata: {labels: {endpointslice.kubernetes.io/skip-mirror: "true"}}
    subsets: [{addresses: [{ip: 198.19.0.1}], ports: [{port: 80}]}]
- apiVersion: discovery.k8s.io/v1
  resource: endpointslices
  object:
    metadata: {labels: {endpointslice.kubernetes.io/managed-by: mainstay-bench}}
    addressType: IPv4
    endpoints: [{addresses: [198.19.0.1]}]
    ports: [{port: 80}]
- apiVersion: v1
  resource: events
  created: [/reason, /message, /type, /count]
  changed: [/message, /count]
  object:
    involvedObject: {apiVersion: v1, kind: Pod, name: made-up, namespace: "{{namespace}}"}
    reason: Started
    message: Container started
    type: Normal
- apiVersion: events.k8s.io/v1
  resource: events
  created: [/reason, /note, /type, /action]
  changed: [/series]
  object:
    regarding: {apiVersion: v1, kind: Pod, name: made-up, namespace: "{{namespace}}"}
    eventTime: "{{now}}"
    reportingController: mainstay-bench
    reportingInstance: mainstay-bench
    action: Binding
    reason: Scheduled
    type: Normal
- apiVersion: coordination.k8s.io/v1
  resource: leases
  created: [/spec/holderIdentity]
  object: {spec: {holderIdentity: "{{name}}", leaseDurationSeconds: 40, renewTime: "{{now}}"}}

# Workloads have no pods. Those of the log are replayed from the requests of its controllers.
- apiVersion: apps/v1
  resource: deployments
  podSpec: /spec/template/spec
  object:
    spec:
      replicas: 0
      paused: true
      selector: &selector {matchLabels: &none {mainstay-bench: none}}
      template: &template {metadata: {labels: *none}}
- {apiVersion: apps/v1, resource: replicasets, podSpec: /spec/template/spec,
   object: {spec: {replicas: 0, selector: *selector, template: *template}}}
- {apiVersion: apps/v1, resource: statefulsets, podSpec: /spec/template/spec,
   object: {spec: {replicas: 0, selector: *selector, template: *template}}}
- {apiVersion: apps/v1, resource: daemonsets, podSpec: /spec/template/spec,
   object: {spec: {selector: *selector, template: *template}}}
- {apiVersion: v1, resource: replicationcontrollers, podSpec: /spec/template/spec,
   object: {spec: {replicas: 0, selector: *none, template: *template}}}
- {apiVersion: apps/v1, resource: controllerrevisions, object: {revision: 1, data: {}}}
- {apiVersion: batch/v1, resource: jobs, podSpec: /spec/template/spec,
   object: &job {spec: {suspend: true, template: {spec: {restartPolicy: Never}}}}}
- {apiVersion: batch/v1, resource: cronjobs, podSpec: /spec/jobTemplate/spec/template/spec,
   object: {spec: {suspend: true, schedule: "0 0 * * *", jobTemplate: *job}}}
- {apiVersion: policy/v1, resource: poddisruptionbudgets,
   object: {spec: {maxUnavailable: 1, selector: *selector}}}
- {apiVersion: networking.k8s.io/v1, resource: networkpolicies, object: {spec: {podSelector: *selector}}}
- {apiVersion: autoscaling/v1, resource: horizontalpodautoscalers,
   object: &scaler {spec: {maxReplicas: 1, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: made-up}}}}
- {apiVersion: autoscaling/v2, resource: horizontalpodautoscalers, object: *scaler}

# Reviews are created and not stored.
- {apiVersion: authentication.k8s.io/v1, resource: tokenreviews, scope: review, object: {spec: {token: made-up}}}
- {apiVersion: authentication.k8s.io/v1, resource: selfsubjectreviews, scope: review, object: {}}
- {apiVersion: authorization.k8s.io/v1, resource: subjectaccessreviews, scope: review, created: [/spec],
   object: {spec: {user: made-up, resourceAttributes: &attributes {verb: get, resource: pods}}}}
- {apiVersion: authorization.k8s.io/v1, resource: selfsubjectaccessreviews, scope: review, created: [/spec],
   object: {spec: {resourceAttributes: *attributes}}}
- {apiVersion: authorization.k8s.io/v1, resource: selfsubjectrulesreviews, scope: review,
   object: {spec: {namespace: default}}}
