"""Write an agent for a Tenure seat as an async function of the turn.

import tenure

async def agent(turn: tenure.Turn) -> str:
    return f"You said: {turn.events[-1].text}"

tenure.serve(agent)
"""

from ._asgi import asgi
from ._data import Attachment, Did, Event, PastCall, Resume
from ._serve import serve, serve_async
from ._turn import Agent, CallError, OverBudget, Suspended, Tool, Turn

__all__ = [
    "Agent",
    "Attachment",
    "CallError",
    "Did",
    "Event",
    "OverBudget",
    "PastCall",
    "Resume",
    "Suspended",
    "Tool",
    "Turn",
    "asgi",
    "serve",
    "serve_async",
]
