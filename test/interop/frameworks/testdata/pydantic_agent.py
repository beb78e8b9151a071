"""A Pydantic AI agent that speaks Anthropic's protocol. With STREAM set, it streams."""

import os
import time

import tenure
from pydantic_ai import Agent, Tool


async def clock() -> dict[str, object]:
    return {"zone": "<UTC>", "seconds": time.time()}  # a record that sorted the keys would change the prompt


async def agent(turn: tenure.Turn) -> str:
    tools = [Tool.from_schema(t.run, t.name, t.description, t.input_schema) for t in await turn.tools()]
    began = await turn.step("began", clock)
    clerk = Agent("anthropic:" + os.environ["MODEL"], instructions=f"You began at {began}.", tools=tools)
    if not os.environ.get("STREAM"):
        return (await clerk.run(turn.prompt)).output

    async with clerk.run_stream(turn.prompt) as result:
        return await result.get_output()


tenure.serve(agent)
