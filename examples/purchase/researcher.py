"""Answers the lead's question. The seat's handle says what it looks into."""

import tenure
from model import think


async def agent(turn: tenure.Turn) -> str:
    mail = turn.events[-1]
    return await think(f"Research {turn.seat}: {mail.text or mail.data['question']}")


if __name__ == "__main__":
    tenure.serve(agent)
