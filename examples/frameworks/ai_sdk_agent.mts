// An agent of Vercel's AI SDK whose tools are the seat's. It reads MODEL. The node sets OPENAI_BASE_URL and OPENAI_API_KEY.
import { serve } from "tenure-sdk";
import { createOpenAICompatible } from "@ai-sdk/openai-compatible";
import { dynamicTool, isStepCount, jsonSchema, streamText } from "ai";

const task = "Do what the mail in `events` asks. A `job_finished` event has the outcome of the call that you waited for.";
const { MODEL = "", OPENAI_BASE_URL: baseURL = "", OPENAI_API_KEY: apiKey = "" } = process.env;
const model = createOpenAICompatible({ name: "model", baseURL, apiKey, includeUsage: true })(MODEL);

await serve(async (turn) => {
  const tools = (await turn.tools()).map(({ name, description, inputSchema, run }) => [
    name, dynamicTool({ description, inputSchema: jsonSchema(inputSchema), execute: run }),
  ] as const);
  const result = streamText({
    model,
    tools: Object.fromEntries(tools),
    instructions: `${task}\n${await turn.instructions()}`,
    prompt: turn.prompt,
    abortSignal: turn.signal,
    // The AI SDK hands a tool's exception to the model, so the loop has to be told when the turn is over.
    stopWhen: [isStepCount(20), () => turn.suspended],
  });
  for await (const part of result.stream) {
    if (part.type === "text-delta") turn.stream(part.text);
    if (part.type === "error") throw part.error;
  }
  if (turn.suspended) return null;
  if ((await result.stoppedBy) !== "model") throw new Error("out of steps before the model had answered");
  return (await result.finalStep).text;
});
