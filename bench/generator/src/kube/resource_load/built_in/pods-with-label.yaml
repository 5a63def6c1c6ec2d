# Continues small-pod.yaml. The pods of one node, by their label.
requests:
  - verb: list
    pick: any
    allNamespaces: true
    labelSelector: "set={{podNode}}"
    limit: 500
    resourceVersion: "0"
    expect: "{{podNode}}"
