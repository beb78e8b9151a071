{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-server" (include "tenure.name" .)) }}
{{- $founded := int (get (.metadata.annotations | default dict) "tenure/servers") }}
{{- if ne $founded (int $.Values.servers.count) }}
{{- fail (printf "servers.count cannot change, and this fleet has %d; to run more seats, raise nodes.count" $founded) }}
{{- end }}
{{- end }}
{{ include "tenure.pods" (dict "root" . "kind" "server" "pods" .Values.servers) }}
