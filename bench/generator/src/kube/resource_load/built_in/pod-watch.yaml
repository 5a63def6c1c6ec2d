# Continues pod.yaml. With this many watchers, the events cost more than the writes.
watchers: 100
watchAccept: protobuf
requests:
  - verb: patch
    subresource: status
    patchType: strategic
    patch: {status: {conditions: [{type: Ready, status: "True", message: "{{due}}"}]}}
