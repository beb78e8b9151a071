# Node 2 of a fleet of three, all of which carry the log. On one machine, each in
# its own terminal:
#
#   tenure run --config examples/fleet/node-1.yaml --company examples/fleet/company.yaml
#   tenure run --config examples/fleet/node-2.yaml --company examples/fleet/company.yaml
#   tenure run --config examples/fleet/node-3.yaml --company examples/fleet/company.yaml
#
# Start all three within half a minute: the first start of a fleet needs every one of
# them. From then on two are enough, so any one may be killed. Then:
#
#   tenure --addr http://127.0.0.1:8431 node ls
#
# On three machines: docs/howto/three-servers.md says what to change. A fourth node carries
# no log: examples/fleet/node-4.yaml.

node:
  id: node-2  # the server's name too, and so its identity in the cluster: never changed

data_dir: ./data/fleet/node-2  # on a disk of its own where it can be: every write is flushed

stream:
  type: embedded
  replicas: 3
  # For nodes that carry no log. They connect with the secret below.
  listen: 127.0.0.1:4432
  cluster:
    name: acme
    listen: 127.0.0.1:6432
    # The same on every node. Everyone who knows the secret can join the fleet: choose
    # one of your own, and keep this file to the user that runs the node.
    routes:
      - nats-route://node:change-me@127.0.0.1:6431
      - nats-route://node:change-me@127.0.0.1:6432
      - nats-route://node:change-me@127.0.0.1:6433

coordination:
  type: embedded-kv      # leases ride the stream that all nodes share
  lease_ttl_seconds: 15  # the shortest on a replicated stream: how long a lost machine's patient seats are dark

api:
  listen: 127.0.0.1:8432
