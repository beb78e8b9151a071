"""Buys what a mail asks for. After a wait or a crash it runs from its start, and the journal replays what is done."""

import tenure
from model import think

TEAM = ["price", "quality", "delivery"]


async def agent(turn: tenure.Turn) -> str:
    item = turn.events[-1].text
    question = await think(f"Plan: {item}")
    found = await turn.call("ask_all", questions=[{"to": seat, "question": question} for seat in TEAM])
    try:
        receipt = await turn.call("bank__pay", eur=90, memo=item)  # returns once Ada has approved it
    except tenure.CallError as error:
        return f"The payment is not confirmed: {error}"
    await turn.call("wait", seconds=5)  # or for days
    findings = [answer.get("reply", "No answer.") for answer in found["answers"]]
    return await think(f"Report: {' '.join(findings)} {receipt['content'][0]['text']}")


if __name__ == "__main__":
    tenure.serve(agent)
