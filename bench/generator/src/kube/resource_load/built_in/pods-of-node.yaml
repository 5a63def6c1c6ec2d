# Continues small-pod.yaml. The pods of one node, as its kubelet lists them.
requests:
  - verb: list
    pick: any
    allNamespaces: true
    fieldSelector: "spec.nodeName={{podNode}}"
    limit: 500
    resourceVersion: "0"
    expect: "{{podNode}}"
