{{- if .Values.monitoring.enabled -}}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
{{ include "mainstay.metadata" (list . "") }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  # The alerts and the dashboard expect the job "mainstay".
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      {{- include "mainstay.selector" . | nindent 6 }}
      app.kubernetes.io/component: members
  endpoints:
    {{- with .Values.monitoring.kubernetesSecret }}
    - port: kubernetes
      scheme: https
      tlsConfig:
        serverName: {{ quote $.Release.Name }}
        ca: {secret: {name: {{ quote . }}, key: ca.crt}}
        cert: {secret: {name: {{ quote . }}, key: tls.crt}}
        keySecret: {name: {{ quote . }}, key: tls.key}
    {{- else }}
    - port: metrics
    {{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "mainstay.metadata" (list . "") }}
    {{- with .Values.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- $own := printf `job="mainstay", namespace="%s", service="%s-members"` .Release.Namespace .Release.Name }}
  {{- .Files.Get "alerts.yaml" | replace `job="mainstay"` $own | nindent 2 }}
{{- end }}
