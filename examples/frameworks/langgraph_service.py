"""The agent of langgraph_agent.py as a service. It also reads AGENT_TOKEN and AGENT_VERSION.

Start each copy with a port of its own, as in `uvicorn langgraph_service:app --port 8001`. nginx.conf balances three.
"""

import os

import tenure
from langgraph_agent import TASK, agent

app = tenure.asgi(agent, token=os.environ["AGENT_TOKEN"], version=os.environ["AGENT_VERSION"], instructions=TASK)
