{{- /*
Peers and clients have separate CAs, so that no client can act as a member. An upgrade keeps the CAs,
and issues a certificate again only if it is missing or its names have changed.
*/ -}}
{{- $days := 3650 }}
{{- $members := list }}
{{- range until (int .Values.members) }}
{{- $members = append $members (printf "%s-%d.%s" $.Release.Name . (include "mainstay.domain" $)) }}
{{- end }}
{{- $authorities := dict }}
{{- if not .Values.tls.peerSecret }}
{{- $_ := set $authorities "peer-ca" (dict "peer" (dict "names" $members "addresses" list)) }}
{{- end }}
{{- if not .Values.tls.serverSecret }}
{{- $names := concat (include "mainstay.serviceNames" . | splitList ",") $members (list (include "mainstay.domain" .) "localhost") }}
{{- $server := dict "names" $names "addresses" (append (.Values.tls.extraAddresses | default list) "127.0.0.1") }}
{{- $_ := set $authorities "ca" (dict "server" $server "client" (dict "names" list "addresses" list)) }}
{{- end }}

{{- range $authority, $leaves := $authorities }}
{{- $name := print $.Release.Name "-" $authority }}
{{- $ca := "" }}
{{- with (lookup "v1" "Secret" $.Release.Namespace $name).data }}
{{- $ca = buildCustomCert (get . "tls.crt") (get . "tls.key") }}
{{- else }}
{{- $ca = genCAWithKey $name $days (genPrivateKey "ecdsa") }}
{{- end }}
---
apiVersion: v1
kind: Secret
{{ include "mainstay.metadata" (list $ (print "-" $authority)) }}
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc $ca.Cert }}
  tls.key: {{ b64enc $ca.Key }}

{{- range $leaf, $subject := $leaves }}
{{- $name := print $.Release.Name "-" $leaf }}
{{- $inputs := print $ca.Cert (toJson $subject) | sha256sum }}
{{- $present := lookup "v1" "Secret" $.Release.Namespace $name }}
---
apiVersion: v1
kind: Secret
{{ include "mainstay.metadata" (list $ (print "-" $leaf)) }}
  annotations:
    mainstay/issued-for: {{ quote $inputs }}
type: kubernetes.io/tls
{{- if eq $inputs (dig "metadata" "annotations" "mainstay/issued-for" "" $present) }}
data: {{ toJson $present.data }}
{{- else }}
{{- $issued := genSignedCertWithKey $name $subject.addresses $subject.names $days $ca (genPrivateKey "ecdsa") }}
data:
  ca.crt: {{ b64enc $ca.Cert }}
  tls.crt: {{ b64enc $issued.Cert }}
  tls.key: {{ b64enc $issued.Key }}
{{- end }}
{{- end }}
{{- end }}
