// Measures how long a person's reply takes from her request until it arrives in an open web chat: node test/reply.bench.mjs [REPLIES]
// Every other reply finds the conversation with the agent, and takes it.
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import { firstMatch, start } from './fleet.mjs'

const replies = Number(process.argv[2] ?? 100)
const dir = mkdtempSync(tmpdir() + '/tenure-company-')
writeFileSync(dir + '/company.yaml', `company: {name: Northwind}
roles: [{handle: support, runner: {echo: {}}, memory: {scope: sender}, budget: {turns: {day: 100}}, web: {}}]`)
const fleet = await start('--company', dir + '/company.yaml')
const base = fleet.output().match(/chat +(http:\S+)/)[1]

async function call(method, path, token, body) {
  const headers = { Authorization: `Bearer ${token}`, 'Idempotency-Key': 'm' }
  const [response] = await once(request(base + path, { method, headers, agent: false }).end(body), 'response')
  if (response.statusCode >= 300) throw new Error(`${path}: ${response.statusCode} ${await response.toArray()}`)
  return response
}

/** ask runs in the console's page, whose session it uses. */
async function ask(query) {
  const headers = { 'Content-Type': 'application/json', 'Tenure-Session': localStorage.getItem('/session') }
  const answer = await (await fetch('graphql', { method: 'POST', headers, body: JSON.stringify({ query }) })).json()
  if (answer.errors || answer.data.done?.message) throw new Error(JSON.stringify(answer))
  return answer.data
}

try {
  const page = await fleet.open()
  const { token } = JSON.parse(Buffer.concat(await (await call('POST', '/visitor', '')).toArray()))
  await (await call('POST', '/messages', token, '{"text":"Where is my order?"}')).toArray()
  const stream = (await call('GET', '/events', token)).on('error', () => {}).setMaxListeners(0)
  await firstMatch(stream, /event: (ready)/)
  fleet.tenure('send', 'support', '--wait') // so her turn is over
  const { findConversations } = await page.evaluate(ask, '{ findConversations(channel: "web") { edges { node { conversation } } } }')
  const where = `handle: "support", conversation: "${findConversations.edges[0].node.conversation}"`
  const times = { 'taking the conversation': [], 'in a taken conversation': [] }
  for (let i = 0; i < replies; i++) {
    const began = performance.now()
    const arrived = firstMatch(stream, new RegExp(`(reply-${i}-)`)).then(() => performance.now() - began)
    await page.evaluate(ask, `mutation { done: replyToConversation(${where}, text: "reply-${i}-") { ... on Refused { message } } }`)
    Object.values(times)[i % 2].push(await arrived)
    if (i % 2) await page.evaluate(ask, `mutation { done: returnConversation(${where}) { ... on Refused { message } } }`)
    await setTimeout(300)
  }
  for (const [name, all] of Object.entries(times)) {
    all.sort((a, b) => a - b)
    console.log(`${name}: median ${all[all.length >> 1].toFixed(0)} ms, worst ${all.at(-1).toFixed(0)} ms`)
  }
} finally {
  await fleet.stop()
  rmSync(dir, { recursive: true })
}
