# docs/howto/workflow.md walks through this company. Start it from the repository's root, beside standins.py.
company: {name: Acme}
providers:
  main: {api: openai-chat, url: "http://127.0.0.1:8490/v1"}
servers:
  bank:
    url: http://127.0.0.1:8490/bank
    operations:
      pay:
        method: POST
        path: /payments
        description: Pays for an order.
        args:
          type: object
          properties: {eur: {type: number}, memo: {type: string}}
          required: [eur, memo]
roles:
  - {handle: ada, title: Owner, kind: human}
  - handle: lead
    runner: {exec: [python3, examples/purchase/lead.py], model_provider: main, models: [scripted]}
    env: {PYTHONPATH: sdk/python/src} # so that you need not install the SDK
    price: {input: 2, output: 10}
    servers: [bank]
    supervisor: ada
    approve: [bank__pay]
  - handle: price
    runner: {exec: [python3, examples/purchase/researcher.py], model_provider: main, models: [scripted]}
    env: {PYTHONPATH: sdk/python/src}
    price: {input: 2, output: 10}
  - handle: quality
    runner: {exec: [python3, examples/purchase/researcher.py], model_provider: main, models: [scripted]}
    env: {PYTHONPATH: sdk/python/src}
    price: {input: 2, output: 10}
  - handle: delivery
    runner: {exec: [python3, examples/purchase/researcher.py], model_provider: main, models: [scripted]}
    env: {PYTHONPATH: sdk/python/src}
    price: {input: 2, output: 10}
