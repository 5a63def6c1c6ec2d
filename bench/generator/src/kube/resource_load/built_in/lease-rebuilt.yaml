# Lease updates by a client that builds the object itself instead of sending back the stored one.
object:
  apiVersion: coordination.k8s.io/v1
  kind: Lease
  metadata:
    resourceVersion: "{{resourceVersion}}"
  spec:
    holderIdentity: "holder-{{unique}}"
    leaseDurationSeconds: 40
    renewTime: "{{now}}"
requests:
  - verb: update
