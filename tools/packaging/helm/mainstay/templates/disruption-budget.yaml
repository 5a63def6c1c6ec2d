{{- /* A budget for a single member would either allow everything or block every drain. */ -}}
{{- if gt (int .Values.members) 1 -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "mainstay.metadata" (list . "") }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "mainstay.selector" . | nindent 6 }}
{{- end }}
