{{- with .Values.company }}
{{- /* The pattern also matches each byte that is not UTF-8, which quote would turn into another character. */}}
{{- if ne . (regexReplaceAll `\x{FFFD}` . "\uFFFD") }}
{{- fail "company: is not UTF-8 text; save the file as UTF-8" }}
{{- end }}
{{- if not (regexMatch `company["']?\s*:` .) }}
{{- fail "company: is not the text of a company file; to name a file, write --set-file company=company.yaml" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "tenure.name" $ }}-company
  labels: {{- include "tenure.labels" $ | nindent 4 }}
data:
  # Quoted, so that every byte stays as it is in the file.
  company.yaml: {{ quote . }}
{{- end }}
