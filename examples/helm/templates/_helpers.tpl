{{/* The release's name begins each node.id and host name, so it is refused rather than cut if it does not fit. */}}
{{- define "tenure.name" -}}
{{- if not (regexMatch "^[a-z]([a-z0-9-]{0,42}[a-z0-9])?$" .Release.Name) -}}
{{- fail "name the release with up to 44 of a-z, 0-9 and -, beginning with a letter" -}}
{{- end -}}
{{- .Release.Name -}}
{{- end -}}

{{- define "tenure.selector" -}}
app.kubernetes.io/name: tenure
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "tenure.labels" -}}
{{ include "tenure.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end -}}

{{/* The URLs of all servers, given a scheme and a port. Kubernetes fills in the secret, so no manifest contains it. */}}
{{- define "tenure.urls" -}}
{{- $name := include "tenure.name" .root -}}
{{- range $i := until (int .root.Values.servers.count) -}}
{{- if $i }},{{ end -}}
{{ $.scheme }}://node:$(TENURE_CLUSTER_SECRET)@{{ $name }}-server-{{ $i }}.{{ $name }}-server:{{ $.port }}
{{- end -}}
{{- end -}}

{{/*
Prepares a map of values for the node file, in place. A key without a value means "not set" to Helm, but a node refuses
it. A node also refuses 1e-05, which is how toYaml writes a small number.
*/}}
{{- define "tenure.tidy" -}}
{{- range $key, $value := . -}}
{{- if kindIs "invalid" $value -}}
{{- $_ := unset $ $key -}}
{{- else if kindIs "map" $value -}}
{{- include "tenure.tidy" $value -}}
{{- else if and (kindIs "float64" $value) (contains "e-" (toString $value)) -}}
{{- $_ := set $ $key (printf "%.15f" $value) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The sections archive, backup and s3 of a node file, as YAML. Pods other than servers have none of them. */}}
{{- define "tenure.stores" -}}
{{- $archive := .root.Values.archive | default dict -}}
{{- $backup := .root.Values.backup | default dict -}}
{{- $s3 := .root.Values.s3 | default dict -}}
{{- $sections := dict -}}
{{- if $archive.store -}}
{{- $_ := set $sections "archive" (merge (dict "key_file" "/run/tenure/stores/archive.key") $archive) -}}
{{- end -}}
{{- if $backup.store -}}
{{- if not $backup.recipients -}}
{{- fail "set backup.recipients to a public key from age-keygen; scheduled backups are always encrypted" -}}
{{- end -}}
{{- $_ := set $sections "backup" $backup -}}
{{- end -}}
{{- if or (hasPrefix "s3://" ($archive.store | default "")) (hasPrefix "s3://" ($backup.store | default "")) -}}
{{- if not $s3.url -}}
{{- fail "set s3.url, which a store in a bucket needs" -}}
{{- end -}}
{{- $_ := set $sections "s3" (merge (dict "credentials_file" "/run/tenure/stores/s3.keys") $s3) -}}
{{- end -}}
{{- ternary $sections dict (eq .kind "server") | toYaml -}}
{{- end -}}

{{/* The name of the Secret with the stores' keys, or nothing if this kind of pod needs none of them. */}}
{{- define "tenure.storesSecret" -}}
{{- $sections := include "tenure.stores" . | fromYaml -}}
{{- if or $sections.archive $sections.s3 -}}
{{- required "set secrets.stores to the Secret that has archive.key and s3.keys" .root.Values.secrets.stores -}}
{{- end -}}
{{- end -}}

{{/* The name of the Secret with the pods' certificate, or nothing if the network encrypts. */}}
{{- define "tenure.certificates" -}}
{{- if not .Values.plaintext -}}
{{- .Values.secrets.certificates | default (printf "%s-certificates" (include "tenure.name" .)) -}}
{{- end -}}
{{- end -}}

{{/* What the API and the hooks speak. Behind a proxy, TLS is the proxy's job. */}}
{{- define "tenure.scheme" -}}
{{- $proxies := ((.Values.config).web).proxies | default .Values.proxies -}}
{{- if or .Values.plaintext $proxies }}HTTP{{ else }}HTTPS{{ end -}}
{{- end -}}

{{/* The node file of a kind of pod: "server" or "node". A pod's id, and the URLs with the secret, are in its environment. */}}
{{- define "tenure.nodeFile" -}}
{{- $values := .root.Values -}}
{{- $config := deepCopy ($values.config | default dict) -}}
{{- include "tenure.tidy" $config -}}
{{- if dig "api" "tls" "cert" "" $config -}}
{{- fail "config.api.tls: name your certificate in secrets.certificates, or let the Ingress do TLS" -}}
{{- end -}}
{{- $stream := dict "type" "external" -}}
{{- if eq .kind "server" -}}
{{- $cluster := dict "name" "tenure" "listen" "0.0.0.0:8422" -}}
{{- $stream = dict "type" "embedded" "listen" "0.0.0.0:8421" "require_secret" true "cluster" $cluster -}}
{{- end -}}
{{- $file := dict
  "node" (dict "labels" (.pods.labels | default dict))
  "data_dir" "/var/lib/tenure/data"
  "company" (dict "keep_applied" true)
  "stream" (set $stream "replicas" $values.servers.count)
  "coordination" (dict "type" "embedded-kv")
  "api" (dict "listen" "0.0.0.0:8420" "tokens" "/run/tenure/fleet/tokens")
  "hooks" (dict "listen" "0.0.0.0:8430")
  "web" (dict "proxies" ($values.proxies | default list))
  "secrets" (dict "dir" "/run/tenure/seats")
-}}
{{- if not $values.plaintext -}}
{{- $pair := dict "cert" "/run/tenure/certificates/tls.crt" "key" "/run/tenure/certificates/tls.key" -}}
{{- $_ := set $file.stream "tls" (merge (dict "ca" "/run/tenure/certificates/ca.crt") $pair) -}}
{{- if eq (include "tenure.scheme" .root) "HTTPS" -}}
{{- $_ := set $file.api "tls" $pair -}}
{{- $_ := set $file.hooks "tls" $pair -}}
{{- end -}}
{{- end -}}
{{- mustMergeOverwrite (deepCopy $file) (include "tenure.stores" . | fromYaml) $config | toYaml -}}
{{- end -}}
