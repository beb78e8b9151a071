// An agent of Vercel's AI SDK that speaks Anthropic's protocol. Its provider has no settings but the node's variables.
import { serve } from "tenure-sdk";
import { anthropic } from "@ai-sdk/anthropic";
import { dynamicTool, generateText, isStepCount, jsonSchema } from "ai";

await serve(async (turn) => {
  const tools = (await turn.tools()).map(({ name, description, inputSchema, run }) => [
    name, dynamicTool({ description, inputSchema: jsonSchema(inputSchema), execute: run }),
  ] as const);
  const began = await turn.step("began", async () => Date.now());
  const { text } = await generateText({
    model: anthropic(process.env.MODEL ?? ""),
    tools: Object.fromEntries(tools),
    instructions: `You began at ${began}.`,
    prompt: turn.prompt,
    abortSignal: turn.signal,
    stopWhen: isStepCount(20),
  });
  return text;
});
