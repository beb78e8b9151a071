// A coding agent for a sandbox: it asks the model proxy, and runs the shell commands that the model calls for.
import { spawnSync } from 'node:child_process'
import { text } from 'node:stream/consumers'

const messages = [{ role: 'user', content: await text(process.stdin) }]
for (;;) {
  const response = await fetch(process.env.JOB_MODEL_URL + '/v1/messages', {
    method: 'POST', headers: { 'Content-Type': 'application/json', 'x-api-key': process.env.ANTHROPIC_API_KEY ?? '' },
    body: JSON.stringify({ model: 'scripted', max_tokens: 1000, messages }),
  })
  if (!response.ok) throw new Error(`the model answered ${response.status}`)

  const { content } = await response.json()
  const calls = content.filter((block) => block.type === 'tool_use')
  if (calls.length === 0) {
    console.log(content[0].text)
    break
  }

  const results = calls.map(({ id, input }) => {
    const { stdout, stderr, status } = input.command ? spawnSync('sh', ['-c', input.command], { encoding: 'utf8' }) : { stdout: 'Done.', stderr: '', status: 0 }
    return { type: 'tool_result', tool_use_id: id, content: [{ type: 'text', text: stdout + stderr }], is_error: status !== 0 }
  })
  messages.push({ role: 'assistant', content }, { role: 'user', content: results })
}
