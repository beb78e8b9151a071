"""The agent of langgraph_agent.py as a service. It also reads AGENT_TOKEN and AGENT_VERSION.

Start each copy with a port of its own, as in `uvicorn langgraph_service:app --port 8001`. nginx.conf balances three.
A service asks its model without the node, so it needs the provider's own key, and reports what it spends.
"""

import os

import tenure
from langchain_core.callbacks import AsyncCallbackHandler
from langchain_core.outputs import LLMResult
from langchain_core.runnables import RunnableLambda
from langgraph_agent import TASK, agent


class Charge(AsyncCallbackHandler):
    """Charges each answer of the model to the turn."""

    raise_error = True

    def __init__(self, turn: tenure.Turn) -> None:
        self.turn = turn

    async def on_llm_end(self, response: LLMResult, **_: object) -> None:
        if used := response.generations[0][0].message.usage_metadata:
            read, cached = used["input_tokens"], used.get("input_token_details", {}).get("cache_read")
            await self.turn.charge(input_tokens=read, cached_tokens=cached, output_tokens=used["output_tokens"])


async def charged(turn: tenure.Turn) -> str:
    return await RunnableLambda(agent).ainvoke(turn, {"callbacks": [Charge(turn)]})


app = tenure.asgi(charged, token=os.environ["AGENT_TOKEN"], version=os.environ["AGENT_VERSION"], instructions=TASK)
