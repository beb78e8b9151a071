# The node file: one node of a fleet, every key with its default. A flag wins
# over the environment (TENURE_API__LISTEN for api.listen), the environment over
# this file, this file over the defaults.
#
#   tenure config check -c node.yaml            say everything that is wrong
#   tenure config print -c node.yaml --sources  every value, and where from

node:
  id: node-0                          # stable over restarts; another one on each node of a fleet
  labels: {}                          # what placements select by: {zone: a, rack: r1}
  roles: [seats, api, workers, data]  # leave out what this node should not do

data_dir: ./data                      # of LOCK, badger/ and jetstream/

plaintext: false                      # true: listen beyond loopback without TLS, in a network that encrypts

company:
  keep_applied: true                  # do not apply --company if it lacks changes that somebody has applied

stream:
  type: embedded                      # or external, with urls
  prefix: crewlet                     # first token of every subject; the same on every node
  listen: ""                          # host:port, to let other programs connect to the embedded server
  require_secret: true                # false: its clients may send mail without the cluster's secret
  replicas: 1                         # copies of each stream: 3 in a cluster of three
  # Three or five embedded servers make one cluster. Every node of it has this section,
  # replicas: 3, its own node.id, coordination.type: embedded-kv, and at first an empty data_dir.
  # Set listen too, such as 10.0.0.1:4222, or a crashed node's seats wait for their leases.
  #   cluster:
  #     name: acme
  #     listen: 10.0.0.1:6222         # for the other servers
  #     routes:                       # with a secret of your own, the same in all
  #       - nats-route://node:change-me@10.0.0.1:6222
  #       - nats-route://node:change-me@10.0.0.2:6222
  #       - nats-route://node:change-me@10.0.0.3:6222
  # Or a server that runs elsewhere (type: external):
  #   urls: [nats://nats-1:4222, nats://nats-2:4222]
  #   credentials: ./node.creds
  # Certificates, which an embedded server needs beyond loopback:
  #   tls: {cert: ./node.pem, key: ./node.key, ca: ./ca.pem}

coordination:
  type: local                         # one node alone; a fleet writes embedded-kv
  lease_ttl_seconds: 45               # 3 at least, 15 at least with replicas; the fleet's own value wins

seat:
  limits: adaptive                    # the limits below are floors; fixed: they hold exactly
  sweep_interval: 5s                  # time between two placement passes
  claim_limit_per_sweep: 4
  release_limit_per_sweep: 2
  # extra_programs: 40                # beyond each seat's first; without it, one for each 128 MiB of memory
  # sandboxes: 4                      # slots for placed sandboxes; without it, one for each 2 GiB of memory

api:
  listen: 127.0.0.1:8420              # beyond loopback, it needs tokens, and tls or web.proxies
  # tokens: ./tokens                  # NAME:TOKEN ROLE, one a line; without it the node mints one
  # tls: {cert: ./cert.pem, key: ./key.pem}
  # oidc: {issuer: "https://id.acme.example", client_id: tenure, client_secret_file: ./oidc-secret}

# hooks:                              # webhooks and Slack's events; off without listen
#   listen: 0.0.0.0:8430
#   tls: {cert: ./cert.pem, key: ./key.pem}
# slack:
#   url: https://slack.com/api/       # base address of the Web API

# embeddings:                         # search memories by meaning, too; without it, by words
#   url: https://models.example.com/v1/embeddings
#   model: text-embedding             # the same on every node
#   width: 1024                       # numbers in each of its vectors
#   key_file: ./embeddings.key

# secrets:                            # for the programs of seats
#   dir: ./secrets                    # one file each, chmod 600; or command: [vault-read], which gets the name

# archive:                            # signed evidence; the company file turns it on
#   store: s3://evidence/acme         # or a folder that exists
#   key_file: ./archive.key           # from tenure archive keygen
#   tick: 1m
# backup:                             # scheduled and encrypted backups
#   store: s3://backups/acme
#   recipients: [age1...]             # public keys from age-keygen
#   tick: 1h
#   keep: 48
# s3: {url: "https://s3.example.org", region: eu-1, credentials_file: ./s3.keys}

logging:
  level: info                         # debug, info, warn, error
  format: text                        # or json
  stderr: true
  file: ""                            # a file to log to as well
