// The scripted agent of chat.test.mjs. It keeps its reply half written until the file of its argument exists.
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { setTimeout } from 'node:timers/promises'

const lines = createInterface(process.stdin)[Symbol.asyncIterator]()
const read = async () => JSON.parse((await lines.next()).value)
const write = (line) => console.log(JSON.stringify(line))
const { type, data, attachments = [] } = (await read()).events.at(-1)

async function reply() {
  if (type === 'job_finished') return `Ada says: **${data.reply}**`
  if (attachments.length) return `I have ${attachments.map((file) => file.bytes).join(' and ')} bytes.`
  if (data.text.includes('refund')) {
    write({ type: 'call', id: '1', tool: 'ask', args: { to: 'ada', question: 'Inner question' } })
    await read()
    return 'inner state'
  }
  if (!data.text.includes('order')) return `${data.user ? `Hello ${data.user}. ` : ''}${data.text}`
  const start = 'Order **A-17** left our warehouse '
  write({ type: 'text', text: start })
  while (!existsSync(process.argv[2])) await setTimeout(50)
  return `${start}this morning.\n\n- It should arrive on Friday.\n- You can [track it](https://post.example/A-17) with the code \`ZX-4471\`.`
}

write({ type: 'done', reply: { text: await reply() } })
process.stdin.destroy()
