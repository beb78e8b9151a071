"""Echoes each turn's mail after the wait that it names."""

import asyncio

import tenure


async def agent(turn: tenure.Turn) -> object:
    message = turn.events[0].data
    await asyncio.sleep(message["wait"] / 1000)
    return message


tenure.serve(agent)
