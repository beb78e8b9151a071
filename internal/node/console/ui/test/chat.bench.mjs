// Measures what open web chats add to a node's resident memory: node test/chat.bench.mjs [CHATS]
// Each chat has a message that waits for a paused seat, which costs more than one that is answered.
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { tmpdir } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import { start } from './fleet.mjs'

const chats = Number(process.argv[2] ?? 1000)
const dir = mkdtempSync(tmpdir() + '/tenure-company-')
writeFileSync(dir + '/company.yaml', `company: {name: Northwind}
roles: [{handle: support, runner: {echo: {}}, memory: {scope: sender}, budget: {turns: {day: 1}}, web: {limits: {day: 100000}}}]`)
const fleet = await start('--company', dir + '/company.yaml')
const base = fleet.output().match(/chat +(http:\S+)/)[1]

/** call comes from one of many addresses of this machine, since each may have only 100 chats. */
async function call(visitor, method, path, token, body) {
  const headers = { Authorization: `Bearer ${token}`, 'Idempotency-Key': 'm' }
  const [response] = await once(request(base + path, { method, headers, agent: false, localAddress: `127.0.0.${1 + visitor % 200}` }).end(body), 'response')
  if (response.statusCode >= 300) throw new Error(`${path}: ${response.statusCode} ${await response.toArray()}`)
  return response
}

async function usage() {
  const ticks = () => readFileSync(`/proc/${fleet.pid}/stat`, 'utf8').split(' ').slice(13, 15).reduce((sum, n) => sum + Number(n), 0)
  const before = ticks()
  await setTimeout(30_000) // two rounds of pings
  return { mb: readFileSync(`/proc/${fleet.pid}/status`, 'utf8').match(/VmRSS:\s*(\d+)/)[1] * 1024 / 1e6, cpu: (ticks() - before) / 30 }
}

try {
  fleet.tenure('seat', 'pause', 'support', '--reason', 'benchmark')
  const tokens = []
  for (let i = 0; i < chats; i++) {
    tokens.push(JSON.parse(Buffer.concat(await (await call(i, 'POST', '/visitor', '')).toArray())).token)
    await (await call(i, 'POST', '/messages', tokens[i], '{"text":"Where is my order?"}')).toArray()
  }
  const closed = await usage()
  const streams = []
  for (const [i, token] of tokens.entries()) streams.push((await call(i, 'GET', '/events', token)).on('error', () => {}).resume())
  const open = await usage()
  if (streams.some((stream) => stream.closed)) throw new Error('a chat was closed')
  console.log(`${chats} open chats add ${(open.mb - closed.mb).toFixed(0)} MB (${closed.mb.toFixed(0)} to ${open.mb.toFixed(0)}); ` +
    `the node uses ${open.cpu.toFixed(0)} % of a core, and ${closed.cpu.toFixed(0)} % without them`)
} finally {
  await fleet.stop()
  rmSync(dir, { recursive: true })
}
