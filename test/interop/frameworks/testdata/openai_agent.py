"""An agent of the OpenAI Agents SDK, which speaks the Responses protocol. With STREAM set, it streams."""

import json
import os

import tenure
from agents import Agent, FunctionTool, Runner, set_tracing_disabled

set_tracing_disabled(True)


def offer(tool: tenure.Tool) -> FunctionTool:
    async def invoke(_: object, args: str) -> str:
        return await tool.run(**json.loads(args))

    return FunctionTool(tool.name, tool.description, tool.input_schema, invoke, strict_json_schema=False)


async def agent(turn: tenure.Turn) -> str:
    clerk = Agent("clerk", model=os.environ["MODEL"], tools=[offer(tool) for tool in await turn.tools()])
    if not os.environ.get("STREAM"):
        return (await Runner.run(clerk, turn.prompt)).final_output

    result = Runner.run_streamed(clerk, turn.prompt)
    async for _ in result.stream_events():
        pass
    return result.final_output


tenure.serve(agent)
