{{- define "mainstay.selector" -}}
app.kubernetes.io/name: mainstay
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "mainstay.labels" -}}
{{ include "mainstay.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* Takes the context and the suffix of the name. It ends within the labels. */}}
{{- define "mainstay.metadata" -}}
{{- $root := first . -}}
metadata:
  name: {{ print $root.Release.Name (last .) | quote }}
  namespace: {{ $root.Release.Namespace | quote }}
  labels:
    {{- include "mainstay.labels" $root | nindent 4 }}
{{- end }}

{{/* The domain in which each member has the name of its pod. */}}
{{- define "mainstay.domain" -}}
{{ .Release.Name }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "mainstay.initialCluster" -}}
{{- range $number := until (int .Values.members) -}}
{{- $name := printf "%s-%d" $.Release.Name $number -}}
{{ if $number }},{{ end }}{{ $name }}=https://{{ $name }}.{{ include "mainstay.domain" $ }}:2380
{{- end }}
{{- end }}

{{/* The DNS names by which clients reach the Service, separated by commas. */}}
{{- define "mainstay.serviceNames" -}}
{{- $short := print .Release.Name "." .Release.Namespace -}}
{{ concat (list .Release.Name $short (print $short ".svc") (print $short ".svc." .Values.clusterDomain)) (.Values.tls.extraNames | default list) | join "," }}
{{- end }}

{{/* Empty without backups. */}}
{{- define "mainstay.backupLocation" -}}
{{ if .Values.backup.existingClaim }}/backups/{{ .Release.Name }}{{ else }}{{ .Values.backup.url | default "" | replace "$" "$$" }}{{ end }}
{{- end }}

{{/* Empty for the namespace's default. The values of an earlier chart have no serviceAccount. */}}
{{- define "mainstay.serviceAccount" -}}
{{ with .Values.serviceAccount }}{{ if .name }}{{ .name }}{{ else if .create }}{{ $.Release.Name }}{{ end }}{{ end }}
{{- end }}

{{/* The spec of a member's volume claim. */}}
{{- define "mainstay.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.persistence.storageClass }}
storageClassName: {{ quote . }}
{{- end }}
resources:
  requests: {storage: {{ quote .Values.persistence.size }}}
{{- end }}

{{/* What the pods of members and of restores share. It ends within the volumes. */}}
{{- define "mainstay.pod" -}}
automountServiceAccountToken: false
{{- with include "mainstay.serviceAccount" . }}
serviceAccountName: {{ quote . }}
{{- end }}
# A Service named etcd would set ETCD_* variables, which are flags.
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
{{- range $field := list "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $field }}
{{ $field }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
volumes:
  - {name: temporary, emptyDir: {}}
  {{- with .Values.backup.existingClaim }}
  - name: backups
    persistentVolumeClaim: {claimName: {{ quote . }}}
  {{- end }}
  {{- range .Values.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* What their containers share. It ends within the mounts. */}}
{{- define "mainstay.container" -}}
{{- $version := print ":" (.Values.image.tag | default .Chart.AppVersion) }}
{{- with .Values.image.digest }}{{ $version = print "@" . }}{{ end -}}
image: {{ print .Values.image.repository $version | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
resources: {{ toJson .Values.resources }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- with .Values.backup.credentialsSecret }}
envFrom:
  - secretRef: {name: {{ quote . }}}
{{- end }}
volumeMounts:
  - {name: data, mountPath: /var/lib/mainstay}
  # The root is read-only, and mainstayctl unpacks backups here.
  - {name: temporary, mountPath: /var/tmp}
  {{- if .Values.backup.existingClaim }}
  - {name: backups, mountPath: /backups}
  {{- end }}
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* Spreads pods. Takes the context and the labels that they share. */}}
{{- define "mainstay.affinity" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (last .)) -}}
affinity:
  podAntiAffinity:
    {{- if eq (first .).Values.antiAffinity "required" }}
    requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
    {{- end }}
{{- end }}

{{/* The values that choose what to restore, if the members have run since they were set. */}}
{{- define "mainstay.outdatedRestore" -}}
{{- $flags := regexFindAll "--(history|to-time|to-revision)[= ][^ ]+" (.Values.restore.extraArgs | default list | join " ") -1 }}
{{- $choices := append (without $flags "--to-revision=latest") (.Values.restore.from | default "") | compact }}
{{- $noted := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "metadata" "annotations" "mainstay/outdated-restore" "[]" | fromJsonArray }}
{{- $outdated := list }}
{{- range $choices }}
{{- if or (not $.Values.stopped) (has . $noted) }}{{ $outdated = append $outdated . }}{{ end }}
{{- end }}
{{- with $outdated }}{{ toJson . }}{{ end }}
{{- end }}
