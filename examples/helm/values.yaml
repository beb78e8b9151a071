# docs/howto/kubernetes.md says how to install this chart.

image:
  repository: tenure # where you have pushed the image, without its tag
  tag: latest # quote one that looks like a number, as in "1.10"; for a digest, write TAG@sha256:…
  pullPolicy: IfNotPresent
  pullSecrets: [] # names of Secrets

# The text of the company file: --set-file company=company.yaml. A change restarts the pods, one at a time.
# Leave it empty to use only `tenure company apply`.
company: ""

# The names of Secrets that you create. No upgrade replaces them.
secrets:
  fleet: tenure # has the keys cluster-secret and tokens
  seats: tenure-seats # has a key for each secret that the company names; it may be missing
  stores: tenure-stores # has the key archive.key if you set archive.store, and s3.keys if a store is a bucket
  certificates: "" # has tls.crt, tls.key and ca.crt; if empty, the chart makes RELEASE-certificates, once

# Use no TLS inside the cluster. Only for a network or a service mesh that encrypts.
# This and secrets.certificates can change only while all pods are stopped.
plaintext: false

# The nodes that hold the event log.
servers:
  count: 3 # 3 or 5; it cannot change after the first start
  # "required" puts each pod on a host of its own. "preferred" also starts in a cluster with fewer hosts, where the
  # loss of one host can stop the fleet.
  spread: required
  storage: 20Gi
  storageClass: "" # empty for the cluster's default; choose fast disks, because every write is flushed
  labels: {} # node.labels, for placing seats
  resources:
    requests: {cpu: 500m, memory: 1Gi}
  nodeSelector: {}
  tolerations: []

# Further nodes, which run seats and hold no replica of the event log.
nodes:
  count: 0
  spread: preferred
  storage: 10Gi
  storageClass: ""
  labels: {}
  resources:
    requests: {cpu: 500m, memory: 1Gi}
  nodeSelector: {}
  tolerations: []

# web.proxies: the addresses or networks from which your ingress controller connects, such as [10.244.0.0/16].
# Without them, all visitors of the web chat share the limits of one address. An Ingress requires them.
# With them, the API and the hooks speak plain HTTP, and leave TLS to the controller. Without them, they speak HTTPS.
# With GKE's own Ingress, also list its public address.
proxies: []

service:
  annotations: {} # of the Service behind the Ingress, such as cloud.google.com/backend-config

ingress:
  enabled: false
  host: "" # the host of company.url
  className: ""
  tlsSecret: "" # the Secret with the host's certificate; empty if your controller has one by itself
  console: true # false publishes only web chat, webhooks, Slack's events and approval links
  # Raise your controller's limits on uploads and on slow answers here. The how-to has the lines for ingress-nginx.
  annotations: {}

# The servers write the archive and the scheduled backups, and only their pods get secrets.stores. A store is
# s3://BUCKET/PREFIX, or a folder that all servers share through volumes and volumeMounts. Leave it empty for none.
archive:
  store: "" # the company file needs the key archive too
  tick: 1m
backup:
  store: "" # not the archive's, because old backups are deleted
  recipients: [] # public keys of age, to which backups are encrypted
  tick: 1h
  keep: 48
s3:
  url: "" # such as https://s3.example.org
  region: ""

# More keys of the node file, for every pod. They win over the chart's own.
config: {}

# A node waits up to five minutes for its running turns, and then hands its seats over.
terminationGracePeriodSeconds: 480

# Pods wait instead of starting their nodes, so that you can restore a backup in them.
maintenance: false

podAnnotations: {}
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001 # lets the node write its volume and read its secrets
  fsGroupChangePolicy: OnRootMismatch # or each start would open the node's private files to the group
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

env: []
volumes: []
volumeMounts: []
