apiVersion: v1
kind: Service
{{ include "mainstay.metadata" (list . "") }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector:
    {{- include "mainstay.selector" . | nindent 4 }}
  ports:
    {{- if .Values.kubernetes.enabled }}
    - {name: kubernetes, port: 6443}
    {{- else }}
    - {name: etcd, port: 2379}
    {{- end }}
---
apiVersion: v1
kind: Service
{{ include "mainstay.metadata" (list . "-members") }}
    app.kubernetes.io/component: members
spec:
  clusterIP: None
  # Members must find each other to become ready.
  publishNotReadyAddresses: true
  selector:
    {{- include "mainstay.selector" . | nindent 4 }}
  ports:
    - {name: etcd, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
    {{- if .Values.kubernetes.enabled }}
    - {name: kubernetes, port: 6443}
    {{- end }}
