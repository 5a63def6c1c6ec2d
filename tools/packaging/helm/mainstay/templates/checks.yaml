{{- /* Refuses the values that the schema allows and that cannot work. */ -}}
{{- $backup := .Values.backup }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,51}$" .Release.Name) }}
{{- fail "the release's name is that of a Service and its pods: begin it with a letter, and use no dot and at most 52 characters" }}
{{- end }}
{{- if and $backup.url $backup.existingClaim }}
{{- fail "set only one of backup.url and backup.existingClaim" }}
{{- end }}
{{- if and (or .Values.restore.enabled $backup.archive $backup.encryptTo $backup.credentialsSecret) (not (include "mainstay.backupLocation" .)) }}
{{- fail "backups and restores need backup.url or backup.existingClaim" }}
{{- end }}
{{- if and .Values.kubernetes.enabled $backup.url (not $backup.encryptTo) }}
{{- fail "the backups of a control plane include its CA, so a bucket needs backup.encryptTo" }}
{{- end }}
{{- if and (or .Values.kubernetes.release .Values.monitoring.kubernetesSecret) (not .Values.kubernetes.enabled) }}
{{- fail "kubernetes.release and monitoring.kubernetesSecret need kubernetes.enabled" }}
{{- end }}
{{- if and .Values.restore.enabled (not .Values.stopped) }}
{{- fail "restore.enabled needs stopped=true" }}
{{- end }}
{{- with and .Values.restore.enabled (include "mainstay.outdatedRestore" .) }}
{{- fail (printf "%s is left from an earlier restore, and the members have run since. Clear it with --set restore.from= --set-json 'restore.extraArgs=[]'. To use it again, clear it in an upgrade of its own first" .) }}
{{- end }}
{{- range $name, $_ := .Values.podLabels }}
{{- if hasKey (include "mainstay.labels" $ | fromYaml) $name }}
{{- fail (printf "podLabels cannot set %s, which is the chart's own" $name) }}
{{- end }}
{{- end }}
{{- if and (.Values.serviceAccount).annotations (not .Values.serviceAccount.create) }}
{{- fail "serviceAccount.annotations needs serviceAccount.create" }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- $members := dig "metadata" "annotations" "mainstay/members" "" . }}
{{- if and $members (ne (int $members) (int $.Values.members)) }}
{{- fail (printf "members cannot change from %s: install another release, and restore a backup into it" $members) }}
{{- end }}
{{- $directory := dig "metadata" "annotations" "mainstay/directory" "" . }}
{{- if and $directory .spec.replicas (ne $directory $.Values.persistence.directory) }}
{{- fail (printf "the members run on persistence.directory=%s: keep that value, or upgrade with stopped=true first" $directory) }}
{{- end }}
{{- end }}
