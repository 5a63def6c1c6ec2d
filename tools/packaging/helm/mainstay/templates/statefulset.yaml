{{- $host := print "$(POD_NAME)." (include "mainstay.domain" .) -}}
apiVersion: apps/v1
kind: StatefulSet
{{ include "mainstay.metadata" (list . "") }}
  annotations:
    mainstay/members: {{ quote .Values.members }}
    mainstay/directory: {{ quote .Values.persistence.directory }}
    {{- with include "mainstay.outdatedRestore" . }}
    mainstay/outdated-restore: {{ quote . }}
    {{- end }}
spec:
  replicas: {{ if .Values.stopped }}0{{ else }}{{ .Values.members }}{{ end }}
  minReadySeconds: {{ int .Values.minReadySeconds }}
  serviceName: {{ .Release.Name }}-members
  # No member is ready without a quorum. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "mainstay.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "mainstay.labels" . | nindent 8 }}
        {{- range $name, $value := .Values.podLabels }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "mainstay.pod" . | nindent 6 }}
        - name: server-tls
          secret: {secretName: {{ .Values.tls.serverSecret | default (print .Release.Name "-server") | quote }}, defaultMode: 288}
        - name: peer-tls
          secret: {secretName: {{ .Values.tls.peerSecret | default (print .Release.Name "-peer") | quote }}, defaultMode: 288}
      {{- include "mainstay.affinity" (list . (include "mainstay.selector" . | fromYaml)) | nindent 6 }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      containers:
        - name: mainstay
          {{- include "mainstay.container" . | nindent 10 }}
            - {name: server-tls, mountPath: /etc/mainstay/server, readOnly: true}
            - {name: peer-tls, mountPath: /etc/mainstay/peer, readOnly: true}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: MEMORY_LIMIT
              valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: "1"}}
          args:
            {{- if .Values.kubernetes.enabled }}
            - serve
            - --bind-address=0.0.0.0
            - {{ print "--service-cluster-ip-range=" .Values.kubernetes.serviceClusterIPRange | quote }}
            {{- if not (.Values.extraArgs | default list | join " " | contains "-tls-cert-file") }}
            - {{ prepend (.Values.tls.extraAddresses | default list) (include "mainstay.serviceNames" .) | join "," | print "--tls-san=" | quote }}
            {{- end }}
            {{- with .Values.kubernetes.release }}
            - --emulated-version={{ . }}
            {{- end }}
            {{- else }}
            - store
            # Without a client that compacts, the history would fill the volume.
            - --auto-compaction-retention=1h
            {{- end }}
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/mainstay/{{ .Values.persistence.directory }}
            - --max-memory-bytes=$(MEMORY_LIMIT)
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --listen-client-urls=https://0.0.0.0:2379
            - --advertise-client-urls=https://{{ $host }}:2379
            - --client-cert-auth
            - --trusted-ca-file=/etc/mainstay/server/ca.crt
            - --cert-file=/etc/mainstay/server/tls.crt
            - --key-file=/etc/mainstay/server/tls.key
            - --listen-peer-urls=https://0.0.0.0:2380
            - --initial-advertise-peer-urls=https://{{ $host }}:2380
            - --peer-client-cert-auth
            - --peer-trusted-ca-file=/etc/mainstay/peer/ca.crt
            - --peer-cert-file=/etc/mainstay/peer/tls.crt
            - --peer-key-file=/etc/mainstay/peer/tls.key
            - --initial-cluster={{ include "mainstay.initialCluster" . }}
            - --initial-cluster-token={{ .Values.persistence.directory }}
            - --initial-cluster-detect
            {{- with include "mainstay.backupLocation" . }}
            - {{ print "--backup-dir=" . | quote }}
            - --backup-interval={{ $.Values.backup.interval }}
            - --backup-retention={{ $.Values.backup.retention }}
            - --backup-archive={{ $.Values.backup.archive | default false }}
            - --backup-include-keys={{ $.Values.kubernetes.enabled | default false }}
            - --backup-compress
            {{- range $.Values.backup.encryptTo }}
            - --backup-encrypt-to={{ . }}
            {{- end }}
            {{- end }}
            {{- range .Values.extraArgs }}
            - {{ quote . }}
            {{- end }}
          ports:
            - {name: etcd, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
            {{- if .Values.kubernetes.enabled }}
            - {name: kubernetes, containerPort: 6443}
            {{- end }}
          # A member may wait for the others, replay a long WAL or receive a snapshot.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          # This passes without a quorum, which a restart would not bring back.
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 10
            failureThreshold: 8
          # This fails on a learner, so the disruption budget counts only voters.
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 5
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
      spec:
        {{- include "mainstay.claim" . | nindent 8 }}
