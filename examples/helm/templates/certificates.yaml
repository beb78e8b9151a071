{{- $name := include "tenure.name" . }}
{{- $namespace := .Release.Namespace }}
{{- $secret := include "tenure.certificates" . }}
{{- $ours := and $secret (not .Values.secrets.certificates) }}
{{- $data := dict }}
{{- if $ours }}
{{- $data = (lookup "v1" "Secret" $namespace $secret).data }}
{{- end }}

{{- /* An update replaces one pod at a time, and a pod with other certificates could not reach those that still run. */}}
{{- $servers := lookup "apps/v1" "StatefulSet" $namespace (printf "%s-server" $name) }}
{{- if or ($servers.spec).replicas ($servers.status).replicas }}
{{- $used := get ($servers.metadata.annotations | default dict) "tenure/certificates" }}
{{- $stop := printf "first stop all its pods with: kubectl -n %s scale statefulset --selector app.kubernetes.io/instance=%s --replicas=0, and wait until they are gone" $namespace $name }}
{{- if and $secret (not $used) }}
{{- fail (printf "this fleet runs without the chart's certificates. To keep it so, set plaintext=true. To turn TLS on, %s" $stop) }}
{{- else if ne $used $secret }}
{{- fail (printf "this fleet runs with the certificates in the Secret %s. To change plaintext or secrets.certificates, %s" $used $stop) }}
{{- else if and $ours (not $data) }}
{{- fail (printf "the Secret %s of this fleet is gone. For new certificates, %s" $secret $stop) }}
{{- end }}
{{- end }}

{{- if $ours }}
{{- if not $data }}
{{- $service := printf "%s.%s" $name $namespace }}
{{- $hosts := list (printf "*.%s-server" $name) $name $service (printf "%s.svc" $service) (printf "%s.svc.cluster.local" $service) "localhost" }}
{{- /* The authority's key is kept nowhere, so it signs nothing else. */}}
{{- $authority := genCA (printf "Tenure fleet %s" $name) 3650 }}
{{- $pair := genSignedCert $name (list "127.0.0.1") $hosts 3650 $authority }}
{{- $data = dict "ca.crt" (b64enc $authority.Cert) "tls.crt" (b64enc $pair.Cert) "tls.key" (b64enc $pair.Key) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  labels: {{- include "tenure.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # as the volumes are, and also once secrets.certificates names it
type: kubernetes.io/tls
# helm template cannot look this Secret up, and makes another each time. Kubernetes must refuse that one.
immutable: true
data: {{- toYaml $data | nindent 2 }}
{{- end }}
