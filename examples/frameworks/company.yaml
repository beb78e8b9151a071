# Two printers, one for each framework. Nothing is printed until Ada approves it.
# docs/howto/agent-sdks.md says how to run them. In production, also isolate them: see isolate-agents.md.
company: {name: Acme}
servers:
  press: {command: [tenure, demo-press]}
roles:
  - {handle: ada, kind: human}
  - handle: langgraph
    supervisor: ada
    servers: [press]
    approve: [press__print]
    runner: {exec: [.venv/bin/python, langgraph_agent.py], keep_alive: 5m}
  - handle: ai-sdk
    supervisor: ada
    servers: [press]
    approve: [press__print]
    runner: {exec: [node, ai_sdk_agent.mts], keep_alive: 5m}
