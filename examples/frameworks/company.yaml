# Two printers, one for each framework. Nothing is printed until Ada approves it.
# docs/reference/sdk.md says how to run them.
company: {name: Acme}
providers:
  main: {api: openai-chat, url: "https://api.openai.com/v1", key: model-key}
servers:
  press: {command: [tenure, demo-press]}
roles:
  - {handle: ada, kind: human}
  - handle: langgraph
    supervisor: ada
    servers: [press]
    approve: [press__print]
    env: &model {MODEL: gpt-5.4}
    runner: {exec: [.venv/bin/python, langgraph_agent.py], model_provider: main, keep_alive: 5m}
  - handle: ai-sdk
    supervisor: ada
    servers: [press]
    approve: [press__print]
    env: *model
    runner: {exec: [node, ai_sdk_agent.mts], model_provider: main, keep_alive: 5m}
