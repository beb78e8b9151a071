// The console over recorded histories, without a fleet.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { test } from 'node:test'
import { browse, choose, firstMatch, patience, tenure } from './fleet.mjs'

const histories = new URL('../../../../../testdata/histories/', import.meta.url).pathname

/** replaying opens the console over a history, until the test ends. */
async function replaying(t, file) {
  const replay = spawn(tenure, ['replay', histories + file], { stdio: ['ignore', 'pipe', 'ignore'] })
  t.after(() => replay.kill())
  const address = await firstMatch(replay.stdout, /(http\S+)\n/)
  const browser = await browse()
  t.after(() => browser.close())
  const page = await browser.newPage()
  page.setDefaultTimeout(patience)
  await page.goto(address)
  await page.getByText('A replay of the history until').waitFor()
  return page
}

test('an address that somebody has misspelt leaves no empty page', { timeout: 3 * patience }, async (t) => {
  const page = await replaying(t, 'killed-node.jsonl')
  for (const [hash, text] of Object.entries({
    'events?event=abc': 'seat-claimed', 'events?event=0': 'seat-claimed', 'events?from=yesterday': 'write a time such as', 'events?handle=%3Cb%3Ew': 'filter.handle',
    'timeline?at=9e99&seat=writer': 'tenures checked', 'timeline?from=9e99&to=-9e99': 'tenures checked',
    'timeline?at=1000&seat=writer': 'writer had no holder', 'seat?handle=writer&part=memory&when=abc': 'cannot be seen now',
    'company?revision=-7': 'Revision 1', 'mail?handle=%3Cb%3Ew': 'cannot be seen now', 'seat?handle=nosuch': 'nosuch',
  })) {
    await page.evaluate((to) => { location.hash = to }, hash)
    await page.getByText(text).first().waitFor().catch(async () => assert.fail(`${hash} shows ${await page.locator('body').innerText()}`))
  }
})

test('the past shows when a killed node was last seen, and what a restore lost', { timeout: 3 * patience }, async (t) => {
  const page = await replaying(t, 'killed-node.jsonl')
  const at = (seconds) => `2026-12-23T19:40:${seconds}Z`
  const timeline = (seconds) => `timeline?seat=lead&at=${Date.parse(at(seconds))}`
  const shows = async (hash, text) => {
    await page.evaluate((to) => { location.hash = to }, hash)
    await page.getByText(text).first().waitFor()
  }
  await shows(timeline('07'), 'lead was held by node-3')
  await shows(timeline('15'), 'The node is not known to have run after')
  await shows(timeline('23'), 'Its lease had lapsed by')
  await page.locator('[data-lane=lead] .hatched').waitFor()
  await shows(`fleet?when=${at('15')}`, 'not known, last seen')
  await shows(`fleet?when=${at('23')}`, 'dead or cut off, last seen')

  const restore = JSON.stringify({ backupAt: at('10'), restoredAt: at('20') })
  let failing = true
  await page.route('**/graphql', async (route) => {
    const query = route.request().postData() ?? ''
    if (!/restores? {/.test(query)) return route.continue()
    const response = await route.fetch()
    let body = await response.text()
    if (!query.includes('tenures(')) body = body.replace('"restore":null', `"restore":${restore}`).replace('"restores":[]', `"restores":[${restore}]`)
    else if (failing) body = body.replace('{', '{"errors":[{"message":"no leader","path":["s0","tenures","edges",0,"node","lapse"]}],')
    return route.fulfill({ response, body })
  })
  await page.reload()
  await shows(`fleet?when=${at('15')}`, 'The fleet at this time is not known')
  await shows(timeline('15'), 'the node cannot see all tenures now')
  failing = false
  await shows(timeline('15'), 'Who held lead is not known')
})

test('events that cannot be gone on with are read anew', { timeout: 3 * patience }, async (t) => {
  const page = await replaying(t, 'killed-node.jsonl')
  await page.routeWebSocket(/graphql/, (ws) => ws.onMessage((message) => {
    const { type, id } = JSON.parse(message)
    if (type === 'connection_init') ws.send('{"type":"connection_ack"}')
    if (type === 'subscribe') ws.send(JSON.stringify({ id, type: 'error', payload: [{ message: 'the kept history begins later' }] }))
  }))
  await page.reload() // else it keeps the browser's own WebSocket
  const read = () => page.waitForRequest((r) => r.postData()?.includes('asOf { cursor } edges'))
  const first = read()
  await page.evaluate(() => { location.hash = 'events' })
  await first
  await read()
})

test('a question that fails is asked ever more rarely, and one that the node will never answer only once', { timeout: 3 * patience }, async (t) => {
  const page = await replaying(t, 'killed-node.jsonl')
  let code
  let asked
  await page.route('**/graphql', (route) => {
    if (!route.request().postData()?.includes('document }')) return route.continue()
    asked++
    return route.fulfill({ json: { errors: [{ message: 'not this', extensions: { code } }] } })
  })
  await page.clock.install()
  await page.clock.pauseAt(Date.now() + 3_600_000)
  for (const [why, most] of Object.entries({ UNAVAILABLE: 5, BEFORE_HISTORY: 1 })) {
    code = why
    asked = 0
    await page.evaluate((to) => { location.hash = to }, 'company?revision=1')
    for (let i = 0; i < 60 || asked < Math.min(2, most); i++) await page.clock.runFor(1000)
    assert.ok(asked <= most, `after ${code}, it was asked ${asked} times in a minute`)
    await page.evaluate((to) => { location.hash = to }, 'fleet')
    await page.clock.runFor(1000)
  }
})

/** asked calls fn with each question that has those words; what it returns is the answer. */
const asked = (page, words, fn) => page.route('**/graphql', (route) => {
  const { query, variables } = route.request().postDataJSON()
  return query.includes(words) ? route.fulfill({ json: fn(variables) }) : route.fallback()
})

/** listed is a page of a list, from a place on. */
const listed = (nodes, after, size = 20) => {
  const [from, to] = [Number(after ?? 0), Number(after ?? 0) + size]
  return { edges: nodes.slice(from, to).map((node) => ({ node })), pageInfo: { hasNextPage: nodes.length > to, endCursor: String(to) } }
}

test('a seat whose turns fail is found behind many that are over it', { timeout: 3 * patience }, async (t) => {
  const page = await replaying(t, 'killed-node.jsonl')
  const failed = (handle, state) => ({ handle, lastError: { state, why: 'no paper', at: null, nextAttempt: null } })
  const seats = [...Array.from({ length: 20 }, (_, n) => failed(`agent-${10 + n}`, 'SETTLED')), failed('writer', 'WAITING')]
  await asked(page, 'failing: true', (variables) => ({ data: { seats: listed(seats, variables?.after) } }))
  await page.reload()
  await page.getByText('writer failed a turn: no paper').waitFor()
})

test('mail that was not searched for questions is not taken for none', { timeout: 3 * patience }, async (t) => {
  const page = await replaying(t, 'changed-company.jsonl')
  const boxes = Array.from({ length: 23 }, (_, n) => ({ handle: `agent-${10 + n}`, parked: 0, pending: 1, oldestAge: n === 0 ? 'PT5S' : 'PT2H' }))
  await asked(page, 'mailboxes(', ({ after, first }) => ({ data: { mailboxes: listed(boxes, after, first) } }))
  await asked(page, 'waitingMail(', () => ({ data: { waitingMail: { edges: [] } } }))
  await page.reload()
  await page.getByText('the old mail of 2 seats was not searched for questions').waitFor()
})

test('a page of a list whose entries have gone gives way to the one before', { timeout: 3 * patience }, async (t) => {
  const page = await replaying(t, 'killed-node.jsonl')
  const mail = Array.from({ length: 21 }, (_, n) => ({ position: String(n + 1), type: 'memo', conversation: null, at: new Date(), reason: `reason ${n + 1}.`, attempts: 1, history: [], clipped: false, decided: null }))
  await asked(page, 'parkedMail(', ({ after }) => ({ data: { parkedMail: listed(mail, after) } }))
  await page.evaluate(() => { location.hash = 'mail?handle=writer' })
  await page.getByRole('button', { name: 'Next' }).click()
  await page.getByText('reason 21.').waitFor()
  mail.pop()
  await page.getByText('reason 20.').waitFor()
})

test('a memory that changes between its pages is begun again', { timeout: 3 * patience }, async (t) => {
  const page = await replaying(t, 'killed-node.jsonl')
  const notes = Array.from({ length: 41 }, (_, n) => ({ id: `note-${n}`, kind: 'NOTE', position: String(100 - n), at: null, source: 'TURN', trust: 'OWN', from: [], text: `fact ${n}.`, content: { __typename: 'Note' } }))
  await asked(page, 'memory(', ({ after }) => ({ data: { memory: { asOf: { position: notes[0].position }, ...listed(notes, after) } } }))
  await page.evaluate(() => { location.hash = 'seat?handle=writer&part=memory' })
  await page.getByRole('button', { name: 'Next' }).click()
  await page.getByText('fact 20.').waitFor()
  const again = page.getByRole('button', { name: 'Begin again' })
  assert.equal(await again.count(), 0)
  notes.unshift({ ...notes.pop(), position: '101', text: 'fact 40, corrected.' })
  await again.click()
  await page.getByText('fact 40, corrected.').waitFor()
  assert.equal(await again.count(), 0)
})

test('a connection on which nothing comes is made anew', { timeout: 3 * patience }, async (t) => {
  const page = await replaying(t, 'killed-node.jsonl')
  await page.clock.install()
  let subscribed
  const subscription = () => new Promise((done) => { subscribed = done })
  await page.routeWebSocket(/graphql/, (ws) => ws.onMessage((message) => {
    const { type } = JSON.parse(message)
    if (type === 'connection_init') ws.send('{"type":"connection_ack"}')
    if (type === 'subscribe') subscribed()
  }))
  await Promise.all([subscription(), page.reload()])
  await Promise.all([subscription(), page.clock.fastForward(60_000)])
})

test('a seat that cannot be seen any more is shown as old', { timeout: 3 * patience }, async (t) => {
  const page = await replaying(t, 'killed-node.jsonl')
  await page.evaluate(() => { location.hash = 'seat?handle=writer&part=ownership' })
  await page.getByText('Who held it before').waitFor()
  await asked(page, 'sagas(kind', () => ({ errors: [{ message: 'too much to do', extensions: { code: 'UNAVAILABLE' } }] }))
  await page.getByText('This is old, and the newest cannot be seen now: too much to do').waitFor()
  await page.getByText('Who held it before').waitFor()
  await page.unrouteAll()
  await asked(page, 'sagas(kind', () => ({ data: { seat: null, explainPlacement: null, sagas: { edges: [] } }, errors: [{ message: 'too much to do', path: ['seat'] }] }))
  await page.getByText('This cannot be seen now: the node does not know how the seat is').waitFor()
})

for (const file of readdirSync(histories).filter((name) => name.endsWith('.jsonl'))) {
  test(`${file} can be looked at`, { timeout: 3 * patience }, async (t) => {
    const page = await replaying(t, file)
    await choose(page, 'Timeline')
    await page.getByText(/^[1-9]\d* tenures? checked. No seat had two holders.$/).waitFor()
    await choose(page, 'Inboxes')
    await page.getByText(file === 'shop.jsonl' ? 'reporter' : 'No message is set aside.').first().waitFor({ state: 'attached' })
    await choose(page, 'Events')
    await page.getByRole('region', { name: 'Events' }).getByRole('listitem').first().waitFor()
    await choose(page, 'Fleet')
    assert.equal(await page.getByRole('button', { name: 'Drain' }).count(), 0)
  })
}
