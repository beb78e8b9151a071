// Serves an agent with `ws`, in the way that peers.py describes.

import { createServer } from "node:http";
import { type About, type Agent, service } from "tenure-sdk";
import { WebSocketServer } from "ws";

export function host(agent: Agent, about: About): void {
  const accept = service(agent, { token: process.env.TOKENS?.split(","), ...about });
  accept satisfies (standard: WebSocket, authorization: string | null) => unknown;

  const server = createServer().listen({ fd: Number(process.env.LISTEN_FD) });
  new WebSocketServer({ server }).on("connection", async (socket, request) => {
    await accept(socket, request.headers.authorization);
    console.log(`connection ${request.url?.split("?")[1]} is over`);
  });
}
