"""chat.py MODE TEXT asks the seat desk, and prints its reply and usage. MODE is plain or stream.

A plain request relies on the SDK's own retries. The SDK does not retry a stream that breaks, so that one has a key.
"""

import sys

import openai
from openai.types.chat import ChatCompletionUserMessageParam

mode, text = sys.argv[1:]
client = openai.OpenAI()
messages: list[ChatCompletionUserMessageParam] = [{"role": "user", "content": text}]

assert [model.id for model in client.models.list()] == ["desk"]
try:
    client.chat.completions.create(
        model="desk", messages=messages, tool_choice="required", tools=[{"type": "function", "function": {"name": "f"}}]
    )
    sys.exit("a required tool was accepted")
except openai.BadRequestError as error:
    assert error.param == "tools", error


def streamed() -> openai.types.chat.ChatCompletion:
    with client.chat.completions.stream(
        model="desk", messages=messages, stream_options={"include_usage": True}, extra_headers={"Idempotency-Key": text}
    ) as stream:
        return stream.get_final_completion()


if mode == "plain":
    completion = client.chat.completions.create(model="desk", messages=messages)
else:
    try:
        completion = streamed()
    except Exception as error:  # that of a broken stream belongs to the SDK's HTTP library
        print("repeating after", repr(error))
        completion = streamed()
assert completion.usage and completion.choices[0].finish_reason == "stop", completion
print(f"reply: {completion.choices[0].message.content} tokens: {completion.usage.total_tokens}")
