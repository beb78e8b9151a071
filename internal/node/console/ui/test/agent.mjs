// The scripted agents of the company in work.test.mjs.
import { createInterface } from 'node:readline'

const lines = createInterface(process.stdin)[Symbol.asyncIterator]()
const read = async () => JSON.parse((await lines.next()).value)
const { seat, attempt, events: [{ type, data }] } = await read()

let calls = 0

/** call takes JSON text as it is, so that tests can send what JSON.stringify cannot write. */
async function call(tool, args) {
  console.log(`{"type":"call","id":"${++calls}","tool":"${tool}","args":${typeof args === 'string' ? args : JSON.stringify(args)}}`)
  await read()
}

const agents = {
  async support() {
    if (data.raw) return call('shop__refund', data.raw)
    if (type === 'a2a_message') return call('shop__refund', { order: data.question.match(/A-\d+/)[0], eur: 64.9, reason: 'Broken in transit' })
    if (type !== 'job_finished') return call('ask', { to: 'stock', question: `Can we replace order ${data.text.match(/A-\d+/)[0]}?` })
    if (data.outcome !== 'made') return `I cannot refund this order: ${data.why}`
    await call('send', { to: 'books', data: { text: `Please book the refund for ${data.args.order}.` } })
    return 'It is sold out, so I have refunded **€64.90**.\n\n- The money arrives within three days.\n- You need not send anything back.'
  },
  stock: () => 'No. It is sold out until March.',
  books() {
    if (attempt === 1) throw new Error('the ledger is locked')
    return 'Booked under *damaged goods*.'
  },
  dev: () => (type === 'job_finished' ? 'The fix is ready.' : call('run_sandbox', { brief: data.text })),
  buyer: () => (type === 'job_finished' ? `Ordered: ${data.reply}` : call('ask', { to: 'ada', question: data.text })),
  report() {
    if (data.fail) throw new Error('no figures')
    return data.reply ?? 'Yesterday: 41 orders, 2 refunds, no open complaints.'
  },
}

const tokens = 900 * seat.length + 7 * JSON.stringify(data).length
await call('charge', { input_tokens: tokens, output_tokens: 240, usd: tokens / 1e5 })
try {
  console.log(JSON.stringify({ type: 'done', reply: { text: await agents[seat]() } }))
} catch (e) {
  console.log(JSON.stringify({ type: 'failed', why: e.message }))
}
process.stdin.destroy()
