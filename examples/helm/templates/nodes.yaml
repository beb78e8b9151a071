{{- if .Values.nodes.count }}
{{ include "tenure.pods" (dict "root" . "kind" "node" "pods" .Values.nodes) }}
{{- end }}
