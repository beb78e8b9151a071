// Flags, a prompt's editor and the chat's rehearsal, on a real node with a scripted model. With SCREENSHOTS=DIR, pictures are saved there.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { json } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { accessible, browse, firstMatch, go, patience, reads, tenure, terminate, until } from './fleet.mjs'
import { hostile } from './hostile.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-rehearsing-')
const rights = { root: 'admin', olga: 'operate', rita: 'read', ada: 'decide', bob: 'decide' }
const tokenOf = (name) => name.repeat(8)
const prompt = 'You answer the customers of a tea shop.\nLook an order up before you say anything about it.'
const hasty = 'You answer the customers of a tea shop.\nAnswer at once.'
const requests = [] // the messages of each request to the model
let node, addr, hooks, browser

/** answerTo is the scripted model. It looks orders up only if its prompt says so. */
function answerTo(messages) {
  const [system, last] = [JSON.stringify(messages[0]), messages.at(-1)]
  const order = JSON.stringify(last).match(/order (A-\d+)/)?.[1]
  if (last.role === 'tool') return { content: 'It was **delivered** this week.' }
  if (JSON.stringify(last).includes('window.ran')) return { content: hostile }
  if (!order) return { content: 'We ship within two days.' }
  if (!system.includes('Look an order up')) return { content: 'It is surely on its way.' }
  return { tool_calls: [{ id: 'c1', type: 'function', function: { name: 'shop__get_order', arguments: JSON.stringify({ order }) } }] }
}

const model = createServer(async (req, res) => {
  const { messages, stream } = await json(req)
  requests.push(messages)
  const message = { role: 'assistant', ...answerTo(messages) }
  const finish_reason = message.tool_calls ? 'tool_calls' : 'stop'
  const usage = { prompt_tokens: 1000, completion_tokens: 100 }
  if (!stream) return res.end(JSON.stringify({ choices: [{ message, finish_reason }], usage }))
  res.writeHead(200, { 'Content-Type': 'text/event-stream' }).end(`data: ${JSON.stringify({ choices: [{ index: 0, delta: message, finish_reason }], usage })}\n\ndata: [DONE]\n\n`)
})

function write(name, content) {
  writeFileSync(`${dir}/${name}`, content, { mode: 0o600 })
  return `${dir}/${name}`
}

const as = async (name, ...args) => (await promisify(execFile)(tenure, ['--addr', addr, '--token-file', `${dir}/${name}`, ...args], { timeout: patience })).stdout.trim()

async function query(text, variables) {
  const headers = { 'Authorization': `Bearer ${tokenOf('root')}`, 'Content-Type': 'application/json' }
  const { data, errors } = await (await fetch(addr + '/graphql', { method: 'POST', headers, body: JSON.stringify({ query: text, variables }) })).json()
  assert.equal(errors, undefined)
  return data
}

const promptOf = async (handle) => (await query('query($handle: ID!) { seat(handle: $handle) { prompt } }', { handle })).seat.prompt

before(async () => {
  await once(model.listen(0, '127.0.0.1'), 'listening')
  for (const name of Object.keys(rights)) write(name, tokenOf(name))
  const role = { runner: { model: { provider: 'local', name: 'scripted', prompt } }, price: { input: 2, output: 10 }, servers: ['shop'], memory: { scope: 'conversation' } }
  const company = write('company.yaml', JSON.stringify({
    company: { name: 'Northwind' },
    providers: { local: { api: 'openai-chat', url: `http://127.0.0.1:${model.address().port}/v1` } },
    servers: { shop: { command: [process.execPath, new URL('shop-server.mjs', import.meta.url).pathname], reads: ['get_order'] } },
    roles: [
      { handle: 'ada', kind: 'human' },
      { handle: 'bob', kind: 'human' },
      { handle: 'books', runner: { echo: {} } },
      { handle: 'support', ...role, budget: { turns: { day: 100 } }, web: { title: 'Northwind support' } },
      { handle: 'trade', ...role, prompt_editors: ['ada'] },
    ],
  }, null, 2))
  const tokens = write('tokens', Object.entries(rights).map(([name, may]) => `${name}:${tokenOf(name)} ${may}\n`).join(''))
  const config = write('node.yaml', JSON.stringify({ data_dir: dir + '/data', api: { listen: '127.0.0.1:0', tokens }, hooks: { listen: '127.0.0.1:0' } }))
  node = spawn(tenure, ['run', '--config', config, '--company', company], { stdio: ['ignore', 'ignore', 'pipe'] })
  ;[addr, hooks, browser] = await Promise.all([firstMatch(node.stderr, /msg=node_started.* api=(\S+)\s/), firstMatch(node.stderr, /hooks_listening.*addr=(\S+)\s/), browse()])
  const mail = [['support', 'mia', 'Where is order A-17?'], ['support', 'lena', 'When do you ship?'], ['trade', 'noah', 'Where is order A-23?'], ['trade', 'eve', hostile]]
  for (const [seat, from, text] of mail) await as('root', 'send', seat, '--data', JSON.stringify({ text }), '--from', `chat:${from}`, '--conversation', from, '--wait')
  await until(async () => (await query('{ turns(first: 10) { edges { node { position } } } }')).turns.edges.length === mail.length)
}, { timeout: 3 * patience })

after(async () => {
  await browser?.close()
  model.close().closeAllConnections()
  if (node) await terminate(node)
  rmSync(dir, { recursive: true, force: true, maxRetries: 5 })
})

const see = (within, text) => within.getByText(text).filter({ visible: true }).first().waitFor()
const region = (page, name) => page.getByRole('region', { name, exact: true })
const button = (within, name) => within.getByRole('button', { name, exact: true })
const link = (within, name) => within.getByRole('link', { name, exact: true })
const desktop = { width: 1280, height: 860 }

async function open(t, address) {
  const page = await browser.newPage({ bypassCSP: true, viewport: desktop }) // the page must be safe without its policy, too
  t.after(() => page.close())
  page.setDefaultTimeout(patience)
  page.on('pageerror', (e) => { throw e })
  await page.goto(address)
  return page
}

async function signedIn(t, name, hash) {
  const page = await open(t, await as(name, 'open'))
  await see(page, 'Live from')
  if (hash) await go(page, hash)
  return page
}

async function looksRight(page, name) {
  for (const [size, viewport, colorScheme] of [['phone', { width: 360, height: 740 }, 'dark'], ['desktop', desktop, 'light']]) {
    await page.setViewportSize(viewport)
    await page.emulateMedia({ colorScheme })
    await accessible(page, `${name}, ${size}`)
    assert.equal(await page.locator('main').evaluate((e) => e.scrollWidth - e.clientWidth), 0, `${name} is wider than a ${size}`)
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${size}.png` })
  }
}

/** stub answers the requests that name a field in the node's place. */
const stub = (page, field, answer) => page.route('**/graphql', (route) => {
  const { query: text, variables } = route.request().postDataJSON()
  return text.includes(field + '(') ? answer(route, variables) : route.fallback()
})

/** hold returns the requests that name a field, with their variables. They wait for the test's answer, however slow the machine is. */
async function hold(page, field) {
  const held = []
  await page.evaluate(() => { AbortSignal.timeout = () => new AbortController().signal })
  await stub(page, field, (route, variables) => void held.push({ route, ...variables }))
  return held
}

/** nth waits for the request with that index. */
const nth = (held, i) => until(() => held[i])

const answer = ({ route }, state, more) => route.fulfill({ json: { data: { rehearsal: { state, why: null, message: 'Hello', sameCalls: null, approximate: [], before: null, after: null, ...more } } } })
const refuse = ({ route }, code) => route.fulfill({ json: { data: null, errors: [{ message: `it says ${code}`, extensions: { code } }] } })
const plannedTurns = (length) => Array.from({ length }, (_, i) => ({ eventId: `m${i}`, conversation: `c${i}`, at: new Date().toISOString(), skipped: null }))
const estimate = { inputTokens: 900, cachedTokens: 0, outputTokens: 100, usd: null }
const markup = '<i>so</i>'

/** stopTimers keeps the page's later pauses from ending. */
const stopTimers = (page) => page.evaluate(() => {
  const set = window.setTimeout
  window.setTimeout = (f, ms) => (ms >= 1000 ? 0 : set(f, ms))
})

/** later moves the page's date on, and leaves its timers alone. */
const later = (page, ms) => page.evaluate((by) => {
  const { now } = Date
  Date.now = () => now() + by
}, ms)

/** withClock is signedIn for a page whose clock the test can stop. */
async function withClock(t, name, hash) {
  const page = await open(t, 'about:blank')
  await page.clock.install()
  await page.goto(await as(name, 'open'))
  await see(page, 'Live from')
  await go(page, hash)
  return page
}

const stopClock = (page) => page.clock.pauseAt(Date.now() + 3_600_000)

/**
 * spy takes the requests that have those words inside the page, so that no real time counts. It answers with data at once, and without
 * data never. It returns a function that gives the times at which such a request began or, unanswered, was given up.
 */
async function spy(page, words, data) {
  const times = await page.evaluateHandle(([words, data]) => {
    const [{ fetch }, times] = [window, []]
    const note = () => times.push(Date.now())
    window.fetch = async (url, init) => {
      if (!init?.body?.includes(words)) return fetch(url, init)
      note()
      if (data) return { text: async () => JSON.stringify({ data }) }
      await new Promise((resolve) => init.signal.addEventListener('abort', resolve))
      note()
      throw init.signal.reason
    }
    return times
  }, [words, data])
  return () => times.jsonValue()
}

const gaps = (times) => times.slice(1).map((at, i) => Math.round(at - times[i]))

/** interval runs the stopped clock until a spy has seen two requests, and returns the time between them. */
async function interval(page, times) {
  await until(async () => {
    await page.clock.runFor(5000)
    return (await times()).length >= 2
  })
  return gaps(await times()).at(-1)
}

/** alter shows the page a conversation as an admin gets it, after change has had it. */
const alter = (page, change) => stub(page, 'conversation', async (route, variables) => {
  const data = await query(route.request().postDataJSON().query, variables)
  change(data.conversation)
  await route.fulfill({ json: { data } })
})

const flagOf = (eventId, kind, note = null) => ({ eventId, kind, note, by: 'olga', at: new Date().toISOString() })
const planIs = (page, plan) => stub(page, 'rehearsalPlan', (route) => route.fulfill({ json: { data: { rehearsalPlan: { problems: [], estimate, ...plan } } } }))

/** typedInto returns how much of a long text a field takes. */
async function typedInto(field) {
  await field.clear()
  await field.page().keyboard.insertText('x'.repeat(3000))
  return (await field.inputValue()).length
}

/** settled waits for a request of its own, so that those which the page has sent before have arrived. */
const settled = (page) => page.evaluate(async () => void await fetch('.'))

async function tryIt(page) {
  await button(page, 'Try on past conversations').click()
  await button(page.getByRole('dialog'), 'Start').click()
}

test('an operator flags a reply, finds it by the filter, changes the note and removes it', async (t) => {
  const page = await signedIn(t, 'olga', 'conversations?handle=support&conversation=lena')
  const [conversation, dialog, names] = [region(page, 'Conversation'), page.getByRole('dialog'), page.locator('.rows li b')]
  await button(conversation, 'Flag').click()
  await dialog.getByRole('textbox').fill('<b>Three</b> days')
  await looksRight(page, 'flag-dialog')
  await button(dialog, 'Save').click()
  await see(conversation.locator('.message', { hasText: 'We ship' }), '<b>Three</b> days')
  await page.getByLabel('Flags').selectOption('flagged')
  await reads(names, ['chat:lena'])
  await see(page.locator('.rows li'), 'Flagged')
  await looksRight(page, 'flagged')

  const reader = await signedIn(t, 'rita', 'conversations?handle=support&conversation=lena')
  await see(reader, '<b>Three</b> days')
  assert.equal(await reader.getByRole('button', { name: /flag/i }).count(), 0)

  await button(conversation, 'Change the flag').click()
  assert.equal(await dialog.getByRole('textbox').inputValue(), '<b>Three</b> days')
  await dialog.getByRole('textbox').fill('Four days')
  await button(dialog, 'Save').click()
  await reads(conversation.locator('.flag .verbatim'), ['Four days'])
  await button(conversation, 'Change the flag').click()
  await button(dialog, 'Remove the flag').click()
  await reads(conversation.locator('.flag'), [])
  await see(page, 'No conversation matches')
})

test('a note is neither blank nor too long, and stays as it is until it is saved', async (t) => {
  const page = await signedIn(t, 'olga', 'conversations?handle=support&conversation=lena')
  const [held, dialog] = [await hold(page, 'flagReply'), page.getByRole('dialog')]
  const note = dialog.getByRole('textbox')
  await button(page, 'Flag').click()
  await note.fill(' ')
  assert.ok(await button(dialog, 'Save').isDisabled())
  assert.equal(await button(dialog, 'Remove the flag').count(), 0)
  assert.equal(await typedInto(note), 2000)
  await note.fill('Too short')
  await button(dialog, 'Save').click()
  const request = await nth(held, 0)
  assert.ok(!await note.isEditable())
  for (const name of ['Cancel', 'Save']) assert.ok(await button(dialog, name).isDisabled(), name)
  await go(page, 'conversations?conversation=lena&handle=support')
  await dialog.evaluate((box) => new Promise((closed) => { // as Escape does
    box.addEventListener('close', () => closed())
    box.close()
  }))
  await refuse(request, 'FORBIDDEN')
  await see(dialog, 'Not saved')
  assert.equal(await note.inputValue(), 'Too short')
  await go(page, 'conversations?handle=support&conversation=lena')
  await dialog.waitFor({ state: 'detached' })
})

test('only a reply can be flagged, and every flag is shown once', async (t) => {
  const page = await signedIn(t, 'olga')
  const turns = { // by their mail
    silent: { reply: null, replyBytes: 'null'.length },
    long: { reply: null, replyBytes: 1 << 20 },
    job: { next: 'job-1.finished' },
    question: { next: 'question-1' },
    noted: { reply: null, replyBytes: 0, eventIds: ['first', 'noted'] },
  }
  await alter(page, (c) => {
    if (c.flags) c.flags = [flagOf('noted', 'NOTED', 'Too curt'), flagOf('old', 'NEW_KIND')]
    if (!c.turns) return
    const [{ node: turn }] = c.turns.edges
    c.turns.edges = Object.entries(turns).map(([id, { next = null, ...completion }]) => (
      { node: { ...turn, next, messages: [{ ...turn.messages[0], id, data: { text: `mail ${id}` } }], completion: { ...turn.completion, eventIds: [id], ...completion } } }))
  })
  const held = await hold(page, 'unflagReply')
  await go(page, 'conversations?handle=support&conversation=lena')
  const buttons = (id) => page.locator('.turn', { hasText: `mail ${id}` }).locator('.flag-it').allTextContents()
  await reads(() => Promise.all(Object.keys(turns).map(buttons)), [[], ['Flag'], [], [], ['Change the flag']])
  await page.getByText('1 flag on replies that are not on this page').click()
  await see(page.locator('.flag'), 'new_kind')

  await button(page, 'Change the flag').click()
  await button(page, 'Remove the flag').click()
  assert.equal((await nth(held, 0)).eventId, 'noted')
  assert.ok(await button(page, 'Remove the flag').isDisabled())
  await page.unrouteAll({ behavior: 'ignoreErrors' })
})

test('a person who may only decide sees a flag under its reply, and neither sets flags nor filters by them', async (t) => {
  const page = await signedIn(t, 'bob')
  const { eventId } = (await query('{ conversation(handle: "support", conversation: "lena") { messages(last: 1) { eventId } } }')).conversation.messages[0]
  await alter(page, (c) => { if (c.flags) c.flags = [flagOf(eventId, 'NOTED', 'Too curt'), flagOf('old', 'BAD')] })
  const listed = page.waitForRequest((r) => r.postData()?.includes('search: $search'))
  await go(page, 'conversations?handle=support&conversation=lena&flags=flagged')
  assert.doesNotMatch((await listed).postData(), /flag/)
  await see(page.locator('.message', { hasText: 'We ship' }), 'Too curt')
  assert.equal(await page.locator('.flag').count(), 1)
  assert.equal(await page.getByRole('button', { name: /flag/i }).or(page.getByLabel('Flags')).count(), 0)
  await page.unrouteAll({ behavior: 'ignoreErrors' })
})

test('only the filtered list has flags, and it is asked for less often', async (t) => {
  const page = await withClock(t, 'olga', 'conversations')
  await see(page, 'chat:lena')
  await stopClock(page)
  const node = { handle: 'support', conversation: 'lena', channel: 'api', state: 'DONE', at: new Date().toISOString(), summary: '', flags: [{ kind: 'GOOD' }, { kind: 'BAD' }] }
  const list = (edges) => ({ findConversations: { edges, pageInfo: { hasNextPage: false } } })
  assert.equal(await interval(page, await spy(page, 'search: $search', list([]))), 1500)
  const flagged = await spy(page, 'flags { kind }', list([{ node }]))
  await page.clock.runFor(5000)
  assert.deepEqual(await flagged(), [])
  await page.getByLabel('Flags').selectOption('flagged')
  assert.equal(await interval(page, flagged), 5000)
  await see(page.locator('.rows li'), 'Marked bad')
})

test('flags that are not known are not shown as none', async (t) => {
  const page = await signedIn(t, 'olga')
  await stub(page, 'conversation', async (route) => {
    const answer = await (await route.fetch()).json()
    if (answer.data.conversation?.flags) answer.data.conversation.flags = null
    await route.fulfill({ json: answer })
  })
  await go(page, 'conversations?handle=support&conversation=lena')
  await see(page, 'Whether its replies are flagged is not known')
  await see(region(page, 'Conversation'), 'We ship')
  assert.equal(await button(page, 'Flag').count(), 0)
  await page.unrouteAll({ behavior: 'ignoreErrors' })
})

test('a prompt is tried after its cost was shown, and the turn that it changes stands out', async (t) => {
  const page = await signedIn(t, 'root', 'seat?handle=support')
  await link(page, 'Prompt').click()
  const [field, results] = [page.getByLabel('Prompt of support'), region(page, 'Results')]
  const tried = () => requests.filter((messages) => JSON.stringify(messages[0]).includes('Answer at once')).length // the seats also reflect
  const asked = tried()
  await reads(() => field.inputValue(), prompt)
  await field.fill(hasty)
  await button(page, 'Try on past conversations').click()
  await see(page.getByRole('dialog'), /This runs 2 turns again, for about \$0\.009/)
  await looksRight(page, 'estimate')
  assert.equal(tried(), asked, 'the model was asked before the person agreed')
  await button(page, 'Start').click()
  await see(results, '2 of 2 turns tried, 1 with other calls. Cost before: $0.009. Cost after: $0.006.')
  assert.equal(tried(), asked + 2)
  const changed = results.locator('.card', { hasText: 'other calls' })
  await see(changed, 'Where is order A-17?')
  for (const text of ['delivered', 'get order (shop)', 'order: A-17']) await see(changed.getByRole('group', { name: 'Before' }), text)
  for (const text of ['surely on its way', 'No calls']) await see(changed.getByRole('group', { name: 'With this prompt' }), text)
  await see(results.locator('.card', { hasText: 'When do you ship?' }), 'same calls')
  await changed.scrollIntoViewIfNeeded()
  await looksRight(page, 'trial')
  assert.equal(await promptOf('support'), prompt)

  await field.fill(hasty + ' Be kind.')
  await see(results, 'These results are for an earlier text')
  await link(page, 'Work').click()
  await link(page, 'Change it').and(page.locator('[href*="part=prompt"]')).click()
  await see(results, 'surely on its way')
  assert.equal(await field.inputValue(), hasty + ' Be kind.')
  await looksRight(page, 'earlier-text')
})

test('a trial has four requests in flight, repeats each under its id, and starts no turn after a stop or a cancel', async (t) => {
  const page = await signedIn(t, 'root', 'seat?handle=support&part=prompt')
  const turns = plannedTurns(10)
  turns[0].skipped = 'its record was erased'
  await planIs(page, { turns, parallel: 16 })
  const held = await hold(page, 'rehearseTurn')
  const run = { reply: 'Yes.', calls: [], usage: null }
  const results = region(page, 'Results')

  await tryIt(page)
  await reads(() => held.map((r) => r.eventId).sort(), ['m1', 'm2', 'm3', 'm4'])
  await answer(held[0], 'RUNNING')
  await reads(() => held[4]?.eventId, 'm5')
  await held[4].route.abort()
  await reads(() => held[5]?.id, held[4].id)
  await answer(held[5], 'STOPPED', { why: 'the seat has used 80 % of its dollars', after: run })
  await see(results, '80 % of its dollars')
  await reads(() => held[6]?.id, held[0].id) // it has begun, so it is waited for
  await looksRight(page, 'trial-running')
  for (const r of [...held.slice(1, 4), held[6]]) await answer(r, 'DONE', { before: run, after: run, sameCalls: true, approximate: ['a memory was forgotten'] })
  for (const text of ['It ended early: the seat has used', '4 of 9 turns tried, 1 skipped. Cost before: not known', 'its record was erased', 'Approximate: a memory was forgotten']) await see(results, text)
  assert.equal(held.length, 7)

  await tryIt(page)
  await reads(() => held.length, 11)
  assert.equal(new Set(held.map((r) => r.id)).size, 9)
  await stopTimers(page) // a cancelled request is not a lost one, which would be repeated after a pause
  await button(results, 'Cancel').click()
  await see(results, 'you cancelled it')
  assert.equal(held.length, 11)
})

test('a trial needs a prompt and turns, runs alone, and begins as many turns as the node allows, from one to twenty', async (t) => {
  const page = await signedIn(t, 'root', 'seat?handle=support&part=prompt')
  const [field, tryButton, results] = [page.getByLabel('Prompt of support'), button(page, 'Try on past conversations'), region(page, 'Results')]
  await planIs(page, { turns: [], parallel: 1 })
  await field.fill(' ')
  assert.ok(await tryButton.isDisabled())
  await field.fill(hasty)
  await tryButton.click()
  assert.ok(await button(page, 'Start').isDisabled())
  await go(page, 'seat?part=prompt&handle=support')
  await page.getByRole('dialog').waitFor({ state: 'detached' })

  for (const [parallel, want] of [[0, 1], [2, 2], [64, 20]]) {
    await planIs(page, { turns: plannedTurns(22), parallel })
    const asked = []
    let waiting = 0
    await stub(page, 'rehearseTurn', (route, { eventId }) => { // each turn runs for two answers, and the third request waits
      asked.push(eventId)
      if (asked.filter((id) => id === eventId).length <= 2) return answer({ route }, 'RUNNING')
      waiting++
    })
    await tryIt(page)
    await until(() => waiting >= Math.min(want, 4))
    assert.equal(new Set(asked).size, want)
    assert.ok(await tryButton.isDisabled())
    await button(results, 'Cancel').click()
    await see(results, 'you cancelled it')
  }

  await planIs(page, { turns: plannedTurns(2), parallel: 1 })
  const held = await hold(page, 'rehearseTurn')
  await tryIt(page)
  const calls = [{ tool: 'shop__get_order', argumentsText: JSON.stringify({ order: markup }), fate: 'DENIED', rule: null }]
  await answer(await nth(held, 0), 'UNFINISHED', { why: markup, after: { reply: null, calls, usage: estimate } })
  await answer(await nth(held, 1), 'DONE', { after: { reply: 'Yes.', calls: [], usage: { ...estimate, usd: 0.5 } } })
  await see(results, 'Cost after: 2,000 tokens') // one price is not known
  for (const place of ['.undelivered', '.fates']) await see(results.locator(place), markup)

  await go(page, 'seat?handle=trade&part=prompt')
  assert.equal(await page.getByLabel('Prompt of trade').inputValue(), prompt)
  assert.equal(await results.count(), 0)
})

test('a trial takes 1 to 1,000 turns, and asks for one plan at a time', async (t) => {
  const page = await signedIn(t, 'root', 'seat?handle=support&part=prompt')
  const [held, last, tryButton] = [await hold(page, 'rehearsalPlan'), page.getByLabel('Newest turns'), button(page, 'Try on past conversations')]
  for (const [value, valid] of [['', false], ['0', false], ['1.5', false], ['1001', false], ['1', true], ['1000', true]]) {
    await last.fill(value)
    assert.equal(await last.evaluate((e) => e.validity.valid), valid, `“${value}” turns`)
    if (!valid) await tryButton.click()
  }
  await tryButton.click()
  const request = await nth(held, 0)
  assert.equal(request.last, 1000)
  assert.ok(await tryButton.isDisabled())
  await request.route.fulfill({ json: { data: { rehearsalPlan: { problems: [{ message: 'it is too long', fix: null }], turns: [], estimate, parallel: 1 } } } })
  await see(page.getByRole('dialog'), 'it is too long')
  assert.equal(await page.getByText('No past turn matches').count(), 0)
})

test('a trial waits for a seat from each turn’s last answer, ends at a refusal, and says what it does not know', async (t) => {
  const page = await signedIn(t, 'root', 'seat?handle=support&part=prompt')
  const [held, results] = [await hold(page, 'rehearseTurn'), region(page, 'Results')]
  await planIs(page, { turns: plannedTurns(3), parallel: 1 })
  await button(page, 'Try on past conversations').click()
  await see(page.getByRole('dialog'), 'for about 1,000 tokens. Their price is not known.')
  await button(page, 'Start').click()
  const first = await nth(held, 0)
  await later(page, 120_000)
  await answer(first, 'RUNNING')
  await refuse(await nth(held, 1), 'NO_HOLDER')
  await answer(await nth(held, 2), 'NEW_STATE', { after: { reply: null, calls: [{ tool: 'shop__get_order', argumentsText: '{}', fate: 'NEW_FATE' }], usage: null } })
  await refuse(await nth(held, 3), 'NO_HOLDER')
  await refuse(await nth(held, 4), 'FORBIDDEN')
  for (const text of ['It ended early: it says FORBIDDEN', 'new_state', 'new_fate', 'calls not compared', 'cost not known', 'Nothing is known of this run']) await see(results, text)
  assert.deepEqual(held.map((r) => r.eventId), ['m0', 'm0', 'm0', 'm1', 'm1'])
  await link(results, 'c0').waitFor()
})

test('a plan and a rehearsal wait 20 seconds for an answer, and a rehearsal asks again after ever longer pauses', async (t) => {
  for (const [part, field, name, want] of [
    ['prompt', 'rehearsalPlan', 'Try on past conversations', [20_000]],
    ['chat&mode=rehearsal', 'rehearseMessage', 'Rehearse', [20_000, 1000, 20_000, 2000, 20_000, 3000, 20_000]],
  ]) {
    const page = await withClock(t, 'root', `seat?handle=support&part=${part}`)
    await page.locator('textarea').fill('Hello')
    await stopClock(page)
    const times = await spy(page, field)
    await button(page, name).click()
    await page.clock.runFor(want.reduce((sum, ms) => sum + ms, 5000))
    assert.deepEqual(gaps(await times()), want)
    await see(page, /It (cannot be tried|was not rehearsed): the node has not answered within 20 seconds/)
  }
})

test('a rehearsal does not repeat a refused request, and waits for a seat with pauses and for two minutes', async (t) => {
  const page = await signedIn(t, 'olga', 'seat?handle=support&part=chat&mode=rehearsal')
  const held = await hold(page, 'rehearseMessage')
  const ask = async (i) => {
    await button(page, 'Rehearse').click()
    return nth(held, i)
  }
  await page.getByRole('textbox').fill('Hello')
  await refuse(await ask(0), 'BAD_REQUEST')
  await see(page, 'It was not rehearsed: it says BAD_REQUEST')

  const request = await ask(1)
  await later(page, 120_000)
  await refuse(request, 'NO_HOLDER')
  await see(page, 'It was not rehearsed: it says NO_HOLDER')

  await stopTimers(page)
  await refuse(await ask(2), 'NO_HOLDER')
  await settled(page)
  await settled(page)
  assert.equal(held.length, 3)
})

test('the chat’s rehearsal runs one message at a time, ends when it is left, and sends its seat’s last fifty answered messages', async (t) => {
  const page = await signedIn(t, 'olga', 'seat?handle=support&part=chat&mode=rehearsal')
  const [held, field] = [await hold(page, 'rehearseMessage'), page.getByRole('textbox')]
  const say = async (text) => {
    const i = held.length
    await field.fill(text)
    await field.press('Enter')
    return nth(held, i)
  }
  await field.press('Enter')
  assert.ok(await button(page, 'Rehearse').isDisabled())
  await field.fill('Not yet')
  await field.press('Shift+Enter')
  await field.evaluate((e) => e.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', isComposing: true })))
  assert.ok(await field.isEditable())
  await answer(await say(markup), 'FAILED')
  await see(page.locator('.message.in'), markup)

  assert.deepEqual((await say('Hello')).earlier, [])
  await field.press('Enter')
  assert.ok(!await field.isEditable())
  for (const control of [button(page, 'Rehearse'), page.getByLabel('Really call tools that only read')]) assert.ok(await control.isDisabled())
  assert.equal(await button(page, 'Start over').count(), 0)
  await button(page, 'Cancel').click()
  await button(page, 'Start over').waitFor()
  assert.equal(await page.locator('.composer .warn').count(), 0)
  assert.deepEqual(held.map((r) => r.text), [markup, 'Hello'])

  await page.evaluate(async () => { // in the page, since 51 messages through the driver take long
    const [{ fetch }, box] = [window, document.querySelector('textarea')]
    const rehearsal = { state: 'DONE', why: null, approximate: [], after: null }
    const tick = () => new Promise((resolve) => setTimeout(resolve))
    window.fetch = async (url, init) => (init.body.includes('rehearseMessage') ? Response.json({ data: { rehearsal } }) : fetch(url, init))
    for (let i = 0; i <= 50; i++) {
      box.value = `message ${i}`
      box.dispatchEvent(new Event('input'))
      await tick()
      box.form.requestSubmit()
      while (box.value) await tick()
    }
    window.fetch = fetch
  })
  const { earlier, route } = await say('And now?')
  assert.deepEqual([earlier.length, earlier[0].text], [50, 'message 1'])

  await Promise.all([page.waitForEvent('requestfailed', (r) => r === route.request()), go(page, 'seat?handle=trade&part=chat&mode=rehearsal')])
  await page.getByLabel('Message to rehearse with trade').waitFor()
  assert.equal(await page.locator('.turn').count(), 0)
})

test('a rehearsal waits for a seat that moves, and gives up if its answers keep getting lost', async (t) => {
  const page = await signedIn(t, 'olga', 'seat?handle=support&part=chat&mode=rehearsal')
  const moving = (code) => (route) => route.fulfill({ json: { data: null, errors: [{ message: 'the seat moves', extensions: { code } }] } })
  const running = (route) => route.fulfill({ json: { data: { rehearsal: { state: 'RUNNING', why: null, approximate: [], after: null } } } })
  const lose = (route) => route.abort()
  const script = [...['NO_HOLDER', 'HOLDER_UNAVAILABLE', 'UNAVAILABLE'].map(moving), lose, running, lose, running, lose, running, lose]
  await stub(page, 'rehearseMessage', (route) => (script.shift() ?? running)(route))
  await page.getByRole('textbox').fill('Hello')
  await button(page, 'Rehearse').click()
  await reads(() => script.length, 0)
  await see(page, 'It was not rehearsed: the node does not answer')
  assert.equal(await page.getByRole('textbox').inputValue(), 'Hello')
})

test('the chat’s rehearsal keeps its conversation on the page, and calls tools only when told to', async (t) => {
  const page = await signedIn(t, 'olga', 'seat?handle=support&part=chat')
  await see(page, 'Its tools are live')
  await page.getByRole('textbox').fill('typed for the live chat')
  await link(page, 'Rehearsal').waitFor()
  await looksRight(page, 'chat-live')
  await link(page, 'Rehearsal').click()
  await see(page, 'This is a rehearsal')
  await page.reload()
  await see(page, 'This is a rehearsal')
  assert.equal(await page.getByText('Its tools are live').or(button(page, 'Send')).count(), 0)
  const say = async (text, reply) => {
    await page.getByRole('textbox').fill(text)
    await button(page, 'Rehearse').click()
    await see(page.locator('.turn').last(), reply)
  }
  await say('Do you ship on Fridays?', 'We ship within two days.')
  await say('Where is order A-17?', 'unfinished')
  assert.match(JSON.stringify(requests.at(-1)), /Fridays.*within two days.*A-17/)
  await see(page.locator('.turn').last(), 'not made, no result')
  assert.notEqual(await page.locator('.turn .undelivered').textContent(), '')
  await page.getByLabel('Really call tools that only read').check()
  await say('And order A-23?', 'really read')
  await see(page.locator('.turn').last(), 'delivered')
  await looksRight(page, 'chat-rehearsal')
  assert.equal((await query('{ turns(handle: "support", first: 10) { edges { node { position } } } }')).turns.edges.length, 2)
  await button(page, 'Start over').click()
  await reads(page.locator('.turn'), [])

  await go(page, 'seat?handle=books&part=chat')
  await page.getByLabel('Message to books').waitFor()
  assert.equal(await link(page, 'Rehearsal').or(link(page, 'Prompt')).count(), 0)
})

test('the chat rehearses as a user, in whose name only an admin really calls tools', async (t) => {
  const page = await signedIn(t, 'olga', 'seat?handle=support&part=chat&mode=rehearsal')
  const live = page.getByLabel('Really call tools that only read')
  await live.check()
  await page.getByText('Write as a signed-in user').click()
  await page.getByLabel('User id').fill('u53')
  await page.getByLabel('Message to rehearse').fill('When do you ship?')
  await button(page, 'Rehearse').click()
  await see(page.locator('.turn'), 'We ship within two days.')

  assert.match(JSON.stringify(requests.at(-1)), /u53/)
  assert.ok(await live.isDisabled() && await page.getByLabel('User id').isDisabled())
  await looksRight(page, 'chat-user')
})

test('a trial has one unit for cost and differing turns first, and its diff can show the end', async (t) => {
  const page = await signedIn(t, 'root', 'seat?handle=support&part=prompt')
  await page.getByLabel('Prompt of support').fill('Be kind.\n'.repeat(160) + 'The end.')
  await button(page, 'Show all').click()
  await see(page.locator('.changes'), 'The end.')

  await planIs(page, { turns: plannedTurns(2), parallel: 1 })
  const run = (usd) => ({ reply: 'Yes.', calls: [], usage: { ...estimate, usd } })
  await stub(page, 'rehearseTurn', (route, { eventId }) => answer({ route }, 'DONE', { sameCalls: eventId === 'm0', before: run(null), after: run(0.5) }))
  await tryIt(page)
  await see(page, 'Cost before: 2,000 tokens. Cost after: 2,000 tokens.')
  await see(page.locator('.trial .card').first(), 'other calls')
})

test('an editor who may only decide tries and applies her prompt, and keeps her text when another change came first', async (t) => {
  const page = await signedIn(t, 'ada')
  await link(page, 'Prompts').waitFor()
  await go(page, 'prompts?handle=support') // which is not hers
  const field = page.getByLabel('Prompt of trade')
  await field.fill(hasty)
  await tryIt(page)
  await see(page, '2 of 2 turns tried')
  assert.equal(await page.locator('.trial .card > .meta a').count(), 0, 'it links to conversations that she may not read')
  for (const place of ['.quoted', '.sides .message']) await see(page.locator(place), '-- hidden --')
  assert.equal(await page.locator('main :is(script, img, iframe, style, [onload])').count(), 0)
  assert.equal(await page.evaluate(() => window.ran), undefined)
  await looksRight(page, 'prompts')

  // The other change lands between her click and its arrival.
  const others = prompt + '\nNever promise a date.'
  await stub(page, 'applyPrompt', async (route) => {
    await query('mutation($prompt: String!) { applyPrompt(handle: "trade", prompt: $prompt, reason: "dates") { revision } }', { prompt: others })
    await route.fallback()
  })
  await page.getByLabel('Reason, which the log keeps').fill('shorter answers')
  await button(page, 'Apply').click()
  await see(page.locator('.overtaken'), 'Never promise a date.')
  await page.unrouteAll()
  assert.equal(await field.inputValue(), hasty)
  assert.equal(await promptOf('trade'), others)
  await looksRight(page, 'overtaken')
  await button(page, 'Continue with my text').click()
  await button(page, 'Apply').click() // her reason is still there
  await see(page, 'Applied.')
  assert.equal(await field.inputValue(), hasty)
  await reads(() => promptOf('trade'), hasty)
})

test('an editor keeps what she types, and is told the prompt in force while the node’s answers lag', async (t) => {
  const page = await signedIn(t, 'ada')
  let shown = 'One'
  await page.route('**/graphql', (route) => (route.request().postData().includes('handle prompt }') ? route.fulfill({ json: { data: { editablePrompts: [{ handle: 'trade', prompt: shown }] } } }) : route.fallback()))
  const show = (text) => {
    shown = text
    return until(async () => {
      await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange'))) // it asks at once
      return (await page.locator('.overtaken').allTextContents()).join().includes(text)
    })
  }
  const held = await hold(page, 'applyPrompt')
  const applied = ({ route }, problems) => route.fulfill({ json: { data: { applyPrompt: { problems } } } })
  await link(page, 'Prompts').click()
  const [field, reason, apply] = [page.getByLabel('Prompt of trade'), page.getByLabel('Reason, which the log keeps'), button(page, 'Apply')]
  await field.fill('Two')
  await button(page, 'Discard').click() // the driver declines the question
  assert.equal(await field.inputValue(), 'Two')
  assert.ok(await reason.evaluate((e) => e.validity.valueMissing))
  assert.equal(await typedInto(reason), 500)
  await reason.fill('shorter')
  await apply.click()
  await applied(await nth(held, 0), [{ message: 'it is too long', fix: null }])
  await see(page, 'Not saved: it is too long')

  await apply.click()
  const request = await nth(held, 1)
  for (const name of ['Apply', 'Discard']) assert.ok(await button(page, name).isDisabled(), name)
  await field.fill('Three')
  await applied(request, [])
  await reads(() => reason.inputValue(), '')
  assert.equal(await field.inputValue(), 'Three')
  assert.equal(await page.locator('.overtaken').count(), 0, 'her own change is shown as somebody else’s')
  await reason.fill('longer')
  await apply.click()
  await refuse(await nth(held, 2), 'FORBIDDEN')
  assert.deepEqual(held.map((r) => [r.expected, r.prompt]), [['One', 'Two'], ['One', 'Two'], ['Two', 'Three']])
  await see(page, 'it says FORBIDDEN')

  await show('Four')
  await field.fill('Five')
  assert.ok(await apply.isDisabled())
  await show('One') // this time it is not an old answer
})

test('those who are not editors only read a prompt', async (t) => {
  for (const [name, shows] of [['olga', 'tea shop'], ['bob', 'Approvals']]) {
    const page = await open(t, 'about:blank')
    const asked = page.waitForResponse((r) => r.request().postData()?.includes('editablePrompts'))
    await page.goto(await as(name, 'open'))
    assert.deepEqual(await (await asked).json(), { data: { editablePrompts: [] } })
    await go(page, 'seat?handle=support')
    await see(page, shows)
    assert.equal(await page.getByRole('link', { name: /^(Prompts?|Change it)$/ }).count(), 0)
  }
})

test('an editor asks for its prompt every 5 seconds while it is open, and the page for the editable seats every 10', async (t) => {
  const page = await withClock(t, 'root', 'seat?handle=support&part=prompt')
  await page.getByLabel('Prompt of support').waitFor()
  await stopClock(page)
  const prompts = await spy(page, 'editablePrompts { handle prompt }', { editablePrompts: [] })
  assert.equal(await interval(page, prompts), 5000)
  await see(page, 'You may not change this prompt')

  await link(page, 'Inbox').click()
  await page.getByText('You may not change this prompt').waitFor({ state: 'detached' })
  await page.clock.runFor(1000) // in which the editor's effects end
  const asked = await prompts()
  assert.equal(await interval(page, await spy(page, 'editablePrompts { handle }', { editablePrompts: [] })), 10_000)
  assert.deepEqual(await prompts(), asked)
  await link(page, 'Prompt').waitFor({ state: 'detached' })
})

test('the chat offers a rehearsal only to those who may run one for that seat', async (t) => {
  for (const [name, handle, address] of [['rita', 'support', 'part=chat&mode=rehearsal'], ['root', 'books', 'part=chat']]) {
    const page = await signedIn(t, name)
    const prompted = await spy(page, 'seat(handle: $handle) { prompt }', { seat: { prompt } }) // as an agent that is not a model may have
    await go(page, `seat?handle=${handle}&${address}`)
    await until(async () => (await prompted()).length > 0)
    assert.equal(await link(page, 'Rehearsal').or(button(page, 'Rehearse')).count(), 0, name)
  }
  const page = await signedIn(t, 'root', 'seat?handle=support&part=chat')
  await link(page, 'Rehearsal').waitFor()
  assert.equal(await link(page, 'Prompts').count(), 0)
})

test('a replay has no flags, no editor and no rehearsal, even at their addresses', async (t) => {
  const replay = spawn(tenure, ['replay', new URL('../../../../../testdata/histories/shop.jsonl', import.meta.url).pathname], { stdio: ['ignore', 'pipe', 'ignore'] })
  t.after(() => terminate(replay))
  const [page, asked] = [await open(t, 'about:blank'), []]
  page.on('request', (r) => asked.push(r.postData() ?? ''))
  await page.clock.install()
  await page.goto(await firstMatch(replay.stdout, /(http\S+)\n/))
  await see(page, 'A replay of the history until')
  await go(page, 'conversations?flags=flagged')
  await page.locator('.rows li', { hasText: 'Order F-66 arrived broken.' }).click()
  await region(page, 'Conversation').locator('.turn').first().waitFor()
  assert.equal(await page.getByLabel('Flags').or(page.getByText(/flag/i)).count(), 0)

  const handle = new URLSearchParams(page.url().split('?').at(-1)).get('handle')
  const prompted = await spy(page, 'seat(handle: $handle) { prompt }', { seat: { prompt } })
  await go(page, `seat?handle=${handle}&part=chat&mode=rehearsal`)
  await until(async () => (await prompted()).length > 0)
  assert.equal(await page.getByRole('link', { name: /^(Rehearsal|Prompts?)$/ }).or(page.locator('textarea')).count(), 0)
  await go(page, `seat?handle=${handle}&part=prompt`)
  await reads(page.locator('.parts [aria-current]'), ['Work'])
  assert.deepEqual(asked.filter((body) => /editablePrompts|flaggedConversations/.test(body)), [])

  await stopClock(page)
  const lists = await spy(page, 'search: $search', { findConversations: { edges: [], pageInfo: { hasNextPage: false } } })
  await link(page, 'Conversations').click()
  await page.getByLabel('Search conversations').waitFor()
  await page.clock.runFor(10_000)
  assert.equal((await lists()).length, 1)
})

test('a visitor marks a reply and takes that back, and the console shows it', async (t) => {
  const page = await open(t, `http://${hooks}/chat/support`)
  await page.getByRole('textbox').fill('Do you ship to Norway?')
  await button(page, 'Send').click()
  const pressed = () => page.locator('[aria-pressed=true]').evaluateAll((all) => all.map((e) => e.ariaLabel))
  const press = (name) => Promise.all([page.waitForResponse(/feedback/), button(page, name).click()])
  await press('Good reply')
  await press('Bad reply')
  await reads(pressed, ['Bad reply'])
  await looksRight(page, 'widget')

  const desk = await signedIn(t, 'olga', 'conversations?flags=flagged')
  await desk.locator('.rows li', { hasText: 'Marked bad' }).click()
  await see(region(desk, 'Conversation').locator('.message', { hasText: 'We ship' }), 'Marked bad')

  await page.route('**/feedback?*', (route) => route.fulfill({ status: 503 }), { times: 1 })
  await press('Good reply')
  await see(page.getByRole('alert'), 'could not be saved')
  await reads(pressed, ['Bad reply'])

  await page.goto(`http://${hooks}/chat/support?lang=de`)
  await reads(pressed, ['Schlechte Antwort'])
  await press('Schlechte Antwort')
  await reads(pressed, [])
  await reads(desk.locator('.flag'), [])
  await press('Gute Antwort')
  await desk.getByLabel('Flags').selectOption('good')
  await see(desk.locator('.rows li'), 'Marked good')
})

test('a reply has one mark under way, the last choice wins, and a new connection brings the stored marks', async (t) => {
  const page = await open(t, `http://${hooks}/chat/support`)
  const [streams, held] = [[], []]
  await page.route('**/events?*', (route) => void streams.push(route))
  await page.route('**/messages?*', (route) => route.fulfill({ status: 202 }))
  await page.route('**/feedback?*', (route) => void held.push(route))
  await page.evaluate(() => { AbortSignal.timeout = () => new AbortController().signal })
  const connect = async (i, mark, markable = true) => {
    const at = new Date().toISOString()
    const entries = [{ id: 'a', from: 'agent', by: 'Ada', text: 'Hello.', at }, { id: 'b', from: 'agent', text: 'Yes.', at, markable, mark }]
    const body = entries.map((e) => `event: message\ndata: ${JSON.stringify(e)}\n\n`).join('') + 'event: ready\ndata: {}\n\n'
    await (await nth(streams, i)).fulfill({ contentType: 'text/event-stream', body })
  }
  await page.getByRole('textbox').fill('Hello')
  await button(page, 'Send').click()
  await connect(0)
  await see(page, 'Yes.')
  assert.equal(await button(page, 'Good reply').count(), 1)
  await connect(1, 'good')
  await page.getByRole('button', { name: 'Good reply', pressed: true }).waitFor()

  for (const name of ['Bad reply', 'Bad reply', 'Good reply']) await button(page, name).click()
  await (await nth(held, 0)).fulfill({ status: 204 })
  await nth(held, 1)
  assert.deepEqual(held.map((route) => route.request().postDataJSON().mark), ['bad', 'good'])
  await connect(2, undefined, false)
  await button(page, 'Good reply').waitFor({ state: 'detached' })
})
