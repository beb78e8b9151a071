// Usage: node clients.mjs URL TOKEN CURSOR, where event 3 follows CURSOR.
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'

const require = createRequire(`${process.env.TENURE_AGENTS}/`)
const [url, token, after] = process.argv.slice(2)
const headers = { Authorization: `Bearer ${token}` }

const fetchFn = (to, init) => fetch(to, { ...init, headers: { ...init?.headers, ...headers } })
for (const [params, wanted] of [['', /^MUST/], ['?strict=true', /^(MUST|SHOULD)/]]) {
  const audits = (await require('graphql-http').auditServer({ url: url + params, fetchFn })).filter((a) => wanted.test(a.name))
  assert.ok(audits.length > 10)
  assert.deepEqual(audits.filter((a) => a.status !== 'ok').map((a) => `${a.id} ${a.name}: ${a.reason}`), [])
  console.log(`/graphql${params} passes all ${audits.length} audits matching ${wanted}`)
}

async function first(client, query) {
  const results = client.iterate({ query })
  const { value } = await results.next()
  await results.return()
  return value
}
const socket = (connectionParams) => require('graphql-ws').createClient({ url: url.replace('http', 'ws'), webSocketImpl: require('ws'), connectionParams, retryAttempts: 0 })
const sse = require('graphql-sse').createClient({ url, headers, retryAttempts: 0 })
const events = `subscription { events(after: "${after}") { node { position } } }`

for (const client of [socket(headers), sse]) assert.equal((await first(client, events)).data.events.node.position, '3')
await assert.rejects(first(socket({ token: 'wrong' }), events), (closed) => closed.code === 4403)
await assert.rejects(first(socket(headers), 'subscription { nope }'), ([error]) => error.message.includes('nope'))
assert.match((await first(sse, 'subscription { nope }')).errors[0].message, /nope/)
const results = []
for await (const result of sse.iterate({ query: '{ caller { name } }' })) results.push(result)
assert.deepEqual(results, [{ data: { caller: { name: 'ann' } } }])
