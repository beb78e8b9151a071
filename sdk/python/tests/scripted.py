"""The agent of the transcripts and of conformance.py. It follows the steps in its mail."""

import asyncio
import functools
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import tenure

if os.environ.get("BANNER"):
    print("noise while loading", flush=True)

kept: list[tenure.Turn] = []


def fields(turn: tenure.Turn) -> dict[str, Any]:
    assert turn.resume
    return {
        "seat": turn.seat,
        "epoch": turn.epoch,
        "work_key": turn.work_key,
        "attempt": turn.attempt,
        "timezone": turn.timezone,
        "sender_name": turn.events[0].sender_name,
        "memory": turn.memory,
        "attachments": [[f.name, f.type, f.bytes, f.path, f.left_out] for f in turn.events[0].attachments],
        "before": [[call.tool, call.outcome] for call in turn.before],
        "state": turn.resume.state,
        "asked": turn.resume.events[0].text,
        "made": [call.value for call in turn.resume.calls],
    }


async def attempt(turn: tenure.Turn, tool: str, args: dict[str, Any]) -> Any:
    try:
        return await turn.call(tool, **args)
    except tenure.CallError as error:
        return str(error)


async def own_tool(turn: tenure.Turn, name: str, value: Any) -> Any:
    turn.stream(f"{name} runs")
    return value


async def flood(turn: tenure.Turn, kind: str, count: int) -> None:
    try:
        for n in range(count):
            if kind == "text":
                turn.stream(str(n).ljust(1 << 16))
            else:
                turn.report(instructions=str(n).ljust(1 << 16))
            await asyncio.sleep(0)  # so a server that queues without a limit would take it all
    finally:
        print("flooded", file=sys.stderr)


async def agent(turn: tenure.Turn) -> list[Any]:
    reply: list[Any] = []
    for step in turn.events[0].data["steps"]:
        match step:
            case ["call", tool, args]:
                reply.append(await turn.call(tool, **args))
            case ["try", tool, args]:
                reply.append(await attempt(turn, tool, args))
            case ["together", count]:
                reply += await asyncio.gather(*(turn.call("echo", n=n) for n in range(count)))
            case ["run", name, args]:
                reply.append(await next(tool for tool in await turn.tools() if tool.name == name).run(**args))
            case ["tools"]:
                tools = [
                    {"name": t.name, "description": t.description, "input_schema": t.input_schema}
                    for t in await turn.tools()
                ]
                reply.append({"tools": tools, "instructions": await turn.instructions()})
            case ["step", name, value]:
                reply.append(await turn.step(name, functools.partial(own_tool, turn, name, value)))
            case ["prompt"]:
                reply.append(turn.prompt)
            case ["charge", spent]:
                await turn.charge(**spent)
            case ["text", text]:
                turn.stream(text)
            case ["reset"]:
                turn.reset()
            case ["did", did]:
                turn.did = did
            case ["fields"]:
                reply.append(fields(turn))
            case ["suspended"]:
                reply.append(turn.suspended)
            case ["reply", value]:
                reply.append(value)
            case ["circular"]:
                reply.append(reply)
            case ["keep"]:
                kept.append(turn)
            case ["late"]:
                kept[0].stream("late")
                reply.append(await attempt(kept[0], "late", {}))
            case ["noise"]:
                print("noise from print")
                os.write(1, b"noise from descriptor 1\n")
                child = "cat; echo noise from a child $SEAT_STDIO."
                await asyncio.to_thread(subprocess.run, ["sh", "-c", child], check=True)
            case ["report", about]:
                turn.report(**about)
            case ["flood", kind, count]:
                await flood(turn, kind, count)
            case ["show"]:
                path = turn.events[0].attachments[0].path
                await turn.call("show", prompt=turn.prompt, raw=turn.raw.get("resume"), path=path)
            case ["block", fifo]:
                Path(fifo).read_bytes()  # noqa: ASYNC240
            case ["exit"]:
                sys.exit(3)
            case ["wait"]:
                try:
                    await asyncio.Event().wait()
                finally:
                    await asyncio.sleep(0.01)
                    print("cleaned up", file=sys.stderr)
    return reply


options = {"version": os.environ.get("AGENT_VERSION"), "instructions": os.environ.get("AGENT_INSTRUCTIONS")}
if os.environ.get("LISTEN_FD"):
    from hosted import host

    host(agent, **options)
else:
    tenure.serve(agent, **options)
