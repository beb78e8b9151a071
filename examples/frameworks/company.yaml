# Two printers, one for each framework. Nothing is printed until Ada approves it.
# docs/reference/sdk.md says how to run them.
company: {name: Acme}
servers:
  press: {command: [tenure, demo-press]}
roles:
  - {handle: ada, kind: human}
  - handle: langgraph
    supervisor: ada
    servers: [press]
    approve: [press__print]
    secrets: {model: model-key}
    env: &model {MODEL: gpt-5.4, OPENAI_BASE_URL: "https://api.openai.com/v1", OPENAI_API_KEY: "${secret:model}"}
    runner: {exec: [.venv/bin/python, langgraph_agent.py], keep_alive: 5m}
  - handle: ai-sdk
    supervisor: ada
    servers: [press]
    approve: [press__print]
    secrets: {model: model-key}
    env: *model
    runner: {exec: [node, ai_sdk_agent.mts], keep_alive: 5m}
