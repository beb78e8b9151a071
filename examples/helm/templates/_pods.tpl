{{/* All that one kind of pod needs. It takes root, kind ("server" or "node") and pods (that kind's values). */}}
{{- define "tenure.pods" -}}
{{- $values := .root.Values -}}
{{- $name := printf "%s-%s" (include "tenure.name" .root) .kind -}}
{{- $selector := printf "%s\napp.kubernetes.io/component: %s" (include "tenure.selector" .root) .kind -}}
{{- $nodeFile := include "tenure.nodeFile" . -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "tenure.labels" .root | nindent 4 }}
data:
  node.yaml: |
    {{- $nodeFile | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "tenure.labels" .root | nindent 4 }}
spec:
  clusterIP: None
  # No server is ready until it has reached the others by name.
  publishNotReadyAddresses: true
  selector: {{- $selector | nindent 4 }}
  ports:
    - {name: api, port: 8420}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "tenure.labels" .root | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- $selector | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "tenure.labels" .root | nindent 4 }}
  annotations:
    tenure/servers: {{ $values.servers.count | quote }}
    tenure/certificates: {{ include "tenure.certificates" .root | quote }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .pods.count }}
  # A new fleet needs all servers at once. An update still replaces one pod at a time, but begins even if another is down.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $selector | nindent 6 }}
  template:
    metadata:
      labels: {{- $selector | nindent 8 }}
      annotations:
        # A node reads these two files only at its start.
        checksum/files: {{ print $nodeFile $values.company | sha256sum | quote }}
        {{- with $values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      terminationGracePeriodSeconds: {{ int $values.terminationGracePeriodSeconds }}
      automountServiceAccountToken: false # agents could read it
      enableServiceLinks: false
      securityContext: {{- toYaml $values.podSecurityContext | nindent 8 }}
      {{- with $values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      nodeSelector: {{- toYaml .pods.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .pods.tolerations | nindent 8 }}
      affinity:
        podAntiAffinity:
          {{- if eq .pods.spread "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- $selector | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- $selector | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- $selector | nindent 14 }}
      containers:
        - {{ include "tenure.container" . | indent 10 | trim }}
      volumes:
        - name: files
          projected:
            sources:
              - configMap: {name: {{ $name }}}
              {{- if $values.company }}
              - configMap: {name: {{ include "tenure.name" .root }}-company}
              {{- end }}
        # A node refuses secrets with the default mode, 0644. With fsGroup, these become 0440 and belong to root.
        - name: fleet
          secret:
            secretName: {{ quote $values.secrets.fleet }}
            defaultMode: 0400
        - name: seats
          secret:
            secretName: {{ quote $values.secrets.seats }}
            defaultMode: 0400
            optional: true
        {{- with include "tenure.storesSecret" . }}
        - name: stores
          secret:
            secretName: {{ quote . }}
            defaultMode: 0400
        {{- end }}
        {{- with include "tenure.certificates" .root }}
        - name: certificates
          secret:
            secretName: {{ quote . }}
            defaultMode: 0400
        {{- end }}
        - name: tmp
          emptyDir: {}
        {{- with $values.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .pods.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .pods.storage }}
{{- end -}}
