# Continues event.yaml. What client-go's recorder sends when an Event happens again.
requests:
  - verb: patch
    name: event-repeat
    patchType: strategic
    patch: '{"count": {{count}}, "lastTimestamp": "{{time}}", "message": "Container started"}'
