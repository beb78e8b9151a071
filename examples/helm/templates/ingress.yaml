{{- if .Values.ingress.enabled }}
{{- $ingress := .Values.ingress }}
{{- $name := include "tenure.name" . | quote }}
{{- $host := required "set ingress.host to the host of company.url" $ingress.host | quote }}
{{- if not .Values.proxies }}
{{- fail "set proxies to the network of your ingress controller, such as [10.244.0.0/16]; without it, all visitors share the limits of one address" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "tenure.labels" . | nindent 4 }}
  annotations: {{- toYaml $ingress.annotations | nindent 4 }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  tls:
    - hosts: [{{ $host }}]
      {{- with $ingress.tlsSecret }}
      secretName: {{ quote . }}
      {{- end }}
  rules:
    - host: {{ $host }}
      http:
        paths:
          {{- range list "/chat" "/decide" "/hooks" "/slack" }}
          - path: {{ . }}
            pathType: Prefix
            backend:
              service: {name: {{ $name }}, port: {name: hooks}}
          {{- end }}
          {{- if $ingress.console }}
          - path: /
            pathType: Prefix
            backend:
              service: {name: {{ $name }}, port: {name: api}}
          {{- end }}
{{- end }}
