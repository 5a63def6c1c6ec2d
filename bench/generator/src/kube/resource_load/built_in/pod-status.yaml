# Continues pod.yaml.
requests:
  - verb: patch
    subresource: status
    patchType: strategic
    patch: {status: {conditions: [{type: Ready, status: "True", message: "probe {{random}}"}]}}
