// The shop's MCP server in conversations.test.mjs.
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'

const tools = {
  get_order: ({ order }) => JSON.stringify({ order, item: 'Teapot, 1.2 l', eur: 64.9, status: 'delivered' }),
  track_parcel({ order }) { throw new Error(`the carrier has no parcel for ${order}`) },
  refund: () => 'refunded',
}

const methods = {
  initialize: () => ({ protocolVersion: '2025-06-18', capabilities: { tools: {} }, serverInfo: { name: 'shop', version: '1' } }),
  ping: () => ({}),
  'tools/list': () => ({ tools: Object.keys(tools).map((name) => ({ name, description: name, inputSchema: { type: 'object' } })) }),
  async 'tools/call'({ name, arguments: args }) {
    await setTimeout(200) // so that its bar has a length
    try {
      return { content: [{ type: 'text', text: tools[name](args) }] }
    } catch (e) {
      return { content: [{ type: 'text', text: e.message }], isError: true }
    }
  },
}

createInterface(process.stdin).on('line', async (line) => {
  const { id, method, params } = JSON.parse(line)
  const answer = methods[method] ? { result: await methods[method](params) } : { error: { code: -32601, message: 'method not found' } }
  if (id !== undefined) console.log(JSON.stringify({ jsonrpc: '2.0', id, ...answer }))
})
