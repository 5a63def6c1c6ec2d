# Continues pod.yaml. Each write is one event for a controller and one for the pod's kubelet.
watchers: 1
groupWatch: "spec.nodeName=bench-node-{{group}}"
watchAccept: protobuf
requests:
  - verb: patch
    subresource: status
    patchType: strategic
    patch: {status: {conditions: [{type: Ready, status: "True", message: "{{due}}"}]}}
