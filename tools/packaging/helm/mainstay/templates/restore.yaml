{{- if .Values.restore.enabled }}
{{- /* A Job neither changes nor runs again, so each attempt has its own. */}}
{{- $attempt := print .Release.Revision (toJson .Values) | sha256sum | trunc 6 }}
{{- $from := .Values.restore.from | default "" }}
{{- $isLocation := or (not $from) (hasSuffix "/" $from) (and .Values.backup.archive (not (ext $from))) }}
{{- $hasTarget := regexMatch "(^| )--to-(time|revision)" (.Values.restore.extraArgs | default list | join " ") }}
{{- range $number := until (int .Values.members) }}
{{- $member := printf "%s-%d" $.Release.Name $number }}
{{- if not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (print "data-" $member)) }}
---
# A stopped StatefulSet does not replace a lost claim. This one must outlast the restore.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $member }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "mainstay.selector" $ | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false
spec:
  {{- include "mainstay.claim" $ | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ trunc 46 $.Release.Name }}-restore-{{ $number }}-{{ $attempt }}
  namespace: {{ quote $.Release.Namespace }}
  labels:
    {{- include "mainstay.labels" $ | nindent 4 }}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{ merge (dict "mainstay/restore" $.Release.Name) ($.Values.podLabels | default dict) | toJson }}
    spec:
      restartPolicy: Never
      {{- include "mainstay.pod" $ | nindent 6 }}
        - name: data
          persistentVolumeClaim: {claimName: data-{{ $member }}}
        {{- with $.Values.restore.identitySecret }}
        - name: identity
          secret: {secretName: {{ quote . }}, defaultMode: 288}
        {{- end }}
      {{- /* A new volume is created where its Job runs, so the Jobs are spread like the members. */}}
      {{- $peers := dict "mainstay/restore" $.Release.Name }}
      {{- include "mainstay.affinity" (list $ $peers) | nindent 6 }}
      {{- with $.Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ set (omit . "matchLabelKeys") "labelSelector" (dict "matchLabels" $peers) | toJson }}
        {{- end }}
      {{- end }}
      containers:
        - name: restore
          {{- include "mainstay.container" $ | nindent 10 }}
            {{- if $.Values.restore.identitySecret }}
            - {name: identity, mountPath: /etc/mainstay/identity, readOnly: true}
            {{- end }}
          command:
            - mainstayctl
            - restore
            - {{ $from | replace "$" "$$" | default (include "mainstay.backupLocation" $) | quote }}
            - --data-dir=/var/lib/mainstay/{{ $.Values.persistence.directory }}
            - --name={{ $member }}
            - --initial-advertise-peer-urls=https://{{ $member }}.{{ include "mainstay.domain" $ }}:2380
            - --initial-cluster={{ include "mainstay.initialCluster" $ }}
            - --initial-cluster-token={{ $.Values.persistence.directory }}
            {{- if and $isLocation (not $hasTarget) }}
            - --to-revision=latest
            {{- end }}
            {{- if $.Values.restore.identitySecret }}
            - --identity=/etc/mainstay/identity/backup.key
            {{- end }}
            {{- range $.Values.restore.extraArgs }}
            - {{ quote . }}
            {{- end }}
{{- end }}
{{- end }}
