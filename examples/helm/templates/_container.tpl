{{/* The container of a pod. It takes what tenure.pods takes. */}}
{{- define "tenure.container" -}}
{{- $values := .root.Values -}}
{{- $scheme := include "tenure.scheme" .root -}}
name: tenure
image: {{ printf "%s:%s" $values.image.repository $values.image.tag | quote }}
imagePullPolicy: {{ $values.image.pullPolicy }}
workingDir: /etc/tenure
{{- if $values.maintenance }}
command: [tini, --, sleep, infinity]
{{- else }}
args: [run, --config, node.yaml{{ if $values.company }}, --company, company.yaml{{ end }}]
readinessProbe:
  httpGet: {path: /ready, port: api, scheme: {{ $scheme }}}
  # A pause for a server's replicas to catch up before an update stops the next. It is only a delay from the container's
  # start, and proves nothing. With Parallel, minReadySeconds may give no pause at all.
  initialDelaySeconds: 15
  periodSeconds: 5
  timeoutSeconds: 3
# /health also answers while a node starts or has lost the other servers, when a restart would not help.
livenessProbe:
  httpGet: {path: /health, port: api, scheme: {{ $scheme }}}
  timeoutSeconds: 5
  failureThreshold: 6
  terminationGracePeriodSeconds: 30
startupProbe:
  httpGet: {path: /health, port: api, scheme: {{ $scheme }}}
  periodSeconds: 2
  timeoutSeconds: 2
  failureThreshold: 150
lifecycle:
  # Time for the Service and the Ingress to stop sending requests here.
  preStop:
    exec: {command: [sleep, "5"]}
{{- end }}
env:
  - name: TENURE_NODE__ID
    valueFrom:
      fieldRef: {fieldPath: metadata.name}
  # A node passes no variable that begins with TENURE_ to its agents.
  - name: TENURE_CLUSTER_SECRET
    valueFrom:
      secretKeyRef: {name: {{ quote $values.secrets.fleet }}, key: cluster-secret}
  {{- if eq .kind "server" }}
  - name: TENURE_STREAM__CLUSTER__ROUTES
    value: {{ include "tenure.urls" (dict "root" .root "scheme" "nats-route" "port" 8422) }}
  {{- else }}
  - name: TENURE_STREAM__URLS
    value: {{ include "tenure.urls" (dict "root" .root "scheme" (ternary "nats" "tls" (default false $values.plaintext)) "port" 8421) }}
  {{- end }}
  {{- if $values.plaintext }}
  # Not in the node file, where an image of 0.6.0 would refuse the key.
  - {name: TENURE_PLAINTEXT, value: "true"}
  {{- end }}
  {{- with $values.env }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
ports:
  - {name: api, containerPort: 8420}
  - {name: hooks, containerPort: 8430}
  {{- if eq .kind "server" }}
  - {name: clients, containerPort: 8421}
  - {name: routes, containerPort: 8422}
  {{- end }}
securityContext: {{- toYaml $values.securityContext | nindent 2 }}
resources: {{- toYaml .pods.resources | nindent 2 }}
volumeMounts:
  - {name: data, mountPath: /var/lib/tenure}
  - {name: files, mountPath: /etc/tenure, readOnly: true}
  - {name: fleet, mountPath: /run/tenure/fleet, readOnly: true}
  - {name: seats, mountPath: /run/tenure/seats, readOnly: true}
  {{- if include "tenure.storesSecret" . }}
  - {name: stores, mountPath: /run/tenure/stores, readOnly: true}
  {{- end }}
  {{- if not $values.plaintext }}
  - {name: certificates, mountPath: /run/tenure/certificates, readOnly: true}
  {{- end }}
  - {name: tmp, mountPath: /tmp}
  {{- with $values.volumeMounts }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end -}}
