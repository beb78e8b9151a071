{{- with .Values.company }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tenure.name" $ }}-company
  labels: {{- include "tenure.labels" $ | nindent 4 }}
data:
  # Quoted, so that every byte stays as it is in the file.
  company.yaml: {{ quote . }}
{{- end }}
