{{ include "tenure.pods" (dict "root" . "kind" "server" "pods" .Values.servers) }}
