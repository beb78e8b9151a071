# docs/howto/approve-a-call.md walks through this company. Start it from the repository's root.
company: {name: Acme}
servers:
  shop: {command: [examples/refund/shop.sh]}
roles:
  - {handle: ada, title: Owner, kind: human}
  - handle: support
    runner: {exec: [examples/refund/agent.sh]}
    servers: [shop]
    supervisor: ada
    approve: [shop__refund]
