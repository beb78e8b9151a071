"""A LangGraph agent whose tools are the seat's. It reads MODEL. The node sets OPENAI_BASE_URL and OPENAI_API_KEY."""

import os

import tenure
from langchain_core.messages import AIMessageChunk
from langchain_core.tools import StructuredTool
from langchain_openai import ChatOpenAI
from langgraph.graph import START, MessagesState, StateGraph
from langgraph.prebuilt import ToolNode, tools_condition

TASK = "Do what the mail in `events` asks. A `job_finished` event has the outcome of the call that you waited for."
model = ChatOpenAI(model=os.environ["MODEL"], stream_usage=True)


async def agent(turn: tenure.Turn) -> str:
    tools = [  # one that needs approval raises tenure.Suspended, which ends the graph and the turn
        StructuredTool(name=t.name, description=t.description, args_schema=t.input_schema, coroutine=t.run)
        for t in await turn.tools()
    ]

    async def think(state: MessagesState) -> MessagesState:
        answer = AIMessageChunk("")
        async for piece in model.bind_tools(tools).astream(state["messages"]):
            turn.stream(piece.text)
            answer += piece
        return {"messages": [answer]}

    graph = StateGraph(MessagesState).add_node(think).add_node(ToolNode(tools))
    graph.add_edge(START, "think").add_conditional_edges("think", tools_condition).add_edge("tools", "think")
    messages = [("system", f"{TASK}\n{await turn.instructions()}"), ("user", turn.prompt)]
    state = await graph.compile().ainvoke({"messages": messages}, {"recursion_limit": 40})
    return str(state["messages"][-1].text)


if __name__ == "__main__":
    tenure.serve(agent)
