{{- if .Values.restore.enabled }}
{{- range $number := until (int .Values.members) }}
{{- $member := printf "%s-%d" $.Release.Name $number }}
---
apiVersion: batch/v1
kind: Job
{{ include "mainstay.metadata" (list $ (printf "-restore-%d" $number)) }}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      {{- include "mainstay.pod" $ | nindent 6 }}
        - name: data
          persistentVolumeClaim: {claimName: data-{{ $member }}}
        - {name: temporary, emptyDir: {}}
        {{- with $.Values.restore.identitySecret }}
        - name: identity
          secret: {secretName: {{ quote . }}, defaultMode: 288}
        {{- end }}
      containers:
        - name: restore
          {{- include "mainstay.container" $ | nindent 10 }}
            - {name: temporary, mountPath: /tmp}
            {{- if $.Values.restore.identitySecret }}
            - {name: identity, mountPath: /etc/mainstay/identity, readOnly: true}
            {{- end }}
          command:
            - mainstayctl
            - restore
            - {{ $.Values.restore.from | default "" | replace "$" "$$" | default (include "mainstay.backupLocation" $) | quote }}
            - --data-dir=/var/lib/mainstay/{{ $.Values.persistence.directory }}
            - --name={{ $member }}
            - --initial-advertise-peer-urls=https://{{ $member }}.{{ include "mainstay.domain" $ }}:2380
            - --initial-cluster={{ include "mainstay.initialCluster" $ }}
            - --initial-cluster-token={{ $.Values.persistence.directory }}
            - --bump-revision=1000000000
            - --mark-compacted
            {{- if $.Values.restore.identitySecret }}
            - --identity=/etc/mainstay/identity/backup.key
            {{- end }}
            {{- range $.Values.restore.extraArgs }}
            - {{ quote . }}
            {{- end }}
{{- end }}
{{- end }}
