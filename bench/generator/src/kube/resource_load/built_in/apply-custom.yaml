# Server-side apply of a custom resource with a CEL rule.
setup:
  - apiVersion: apiextensions.k8s.io/v1
    kind: CustomResourceDefinition
    metadata: {name: widgets.bench.mainstay.example}
    spec:
      group: bench.mainstay.example
      scope: Namespaced
      names: {plural: widgets, kind: Widget}
      versions:
        - name: v1
          served: true
          storage: true
          schema:
            openAPIV3Schema:
              type: object
              properties:
                spec:
                  type: object
                  x-kubernetes-validations: [{rule: self.minReplicas <= self.maxReplicas}]
                  properties:
                    minReplicas: {type: integer}
                    maxReplicas: {type: integer}
                    revision: {type: string}
                    settings: {type: object, additionalProperties: {type: string}}
                    routes:
                      type: array
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys: [name]
                      items:
                        type: object
                        required: [name]
                        properties:
                          name: {type: string}
                          host: {type: string}
                          weight: {type: integer, default: 1}
object:
  apiVersion: bench.mainstay.example/v1
  kind: Widget
  metadata:
    labels: {app: "app-{{group}}"}
  spec:
    minReplicas: 1
    maxReplicas: 5
    revision: "{{random}}"
    settings: {region: "{{unique}}", bucket: "{{unique}}", queue: "{{unique}}"}
    routes:
      - {name: public, host: "{{unique}}.example"}
      - {name: internal, host: "{{unique}}.example", weight: 3}
requests:
  - verb: apply
