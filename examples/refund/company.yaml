# docs/howto/approve-a-call.md walks through this company. Start it from the repository's root.
company: {name: Acme}
servers:
  shop: {command: [examples/refund/shop.sh]}
roles:
  - {handle: ada, title: Owner, kind: human}
  - handle: support
    runner: {exec: [examples/refund/agent.sh]}
    # With a real agent, add `confine: bwrap`. Until then validate warns, since the agent could approve its own calls.
    servers: [shop]
    supervisor: ada
    approve: [shop__refund]
