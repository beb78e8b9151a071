// chat.mts MODE TEXT does what chat.py does.
import assert from "node:assert/strict";
import OpenAI from "openai";

const [mode, text = ""] = process.argv.slice(2);
const client = new OpenAI();
const request = { model: "desk", messages: [{ role: "user" as const, content: text }] };

assert.deepEqual((await client.models.list()).data.map((model) => model.id), ["desk"]);
await assert.rejects(
  client.chat.completions.create({ ...request, tool_choice: "required", tools: [{ type: "function", function: { name: "f" } }] }),
  (error) => error instanceof OpenAI.BadRequestError && error.param === "tools",
);

function streamed(): Promise<OpenAI.ChatCompletion> {
  const options = { headers: { "Idempotency-Key": text } };
  return client.chat.completions.stream({ ...request, stream_options: { include_usage: true } }, options).finalChatCompletion();
}

const completion =
  mode === "plain"
    ? await client.chat.completions.create(request)
    : await streamed().catch((error: unknown) => {
        console.log("repeating after", String(error));
        return streamed();
      });
assert.equal(completion.choices[0]?.finish_reason, "stop");
console.log(`reply: ${completion.choices[0]?.message.content} tokens: ${completion.usage?.total_tokens}`);
