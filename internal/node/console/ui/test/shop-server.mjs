// An MCP server on stdin and stdout, with the orders of the shop in screens.test.mjs. An order's note is echoed.
import { createInterface } from 'node:readline'

const tools = ['get_order', 'refund'].map((name) => ({ name, description: name, inputSchema: { type: 'object' } }))
const results = {
  'initialize': () => ({ protocolVersion: '2025-06-18', capabilities: { tools: {} }, serverInfo: { name: 'shop', version: '1' } }),
  'tools/list': () => ({ tools }),
  'tools/call': ({ name, arguments: { order, note } }) => ({
    content: [{ type: 'text', text: name === 'refund' ? 'refunded' : note ?? `Order ${order}: 1 stoneware teapot, paid €64.90, delivered on Monday.` }],
  }),
  'ping': () => ({}),
}

for await (const line of createInterface(process.stdin)) {
  const { id, method, params } = JSON.parse(line)
  if (id === undefined) continue
  console.log(JSON.stringify({ jsonrpc: '2.0', id, ...(results[method] ? { result: results[method](params) } : { error: { code: -32601, message: 'method not found' } }) }))
}
