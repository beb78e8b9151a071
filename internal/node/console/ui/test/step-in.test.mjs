// A person steps into a web chat from her phone, on three real nodes. With SCREENSHOTS=DIR, pictures are saved there.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { connect, createServer as createRelay } from 'node:net'
import { tmpdir } from 'node:os'
import { text } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { accessible, go, patience, start, until } from './fleet.mjs'
import { hostile } from './hostile.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-step-in-')
const phone = { viewport: { width: 360, height: 680 }, hasTouch: true, isMobile: true, deviceScaleFactor: 2 }
const tokenOf = (name) => name.repeat(8)
const promise = 'I am sorry, Mia. I will send you a new teapot today, with a voucher for 10 euros.'
const notices = [] // what Slack was told to post
const prompts = [] // the messages of each request to the model
let fleet, site, chat, api, hooks

/** answerTo is the scripted model. Asked about a promise, it quotes its history. */
function answerTo(messages) {
  const last = JSON.stringify(messages.at(-1))
  const call = (name, args) => ({ tool_calls: [{ id: 'c1', type: 'function', function: { name, arguments: JSON.stringify(args) } }] })
  if (last.includes('lawyer')) return call('escalate', { reason: 'The customer speaks of a lawyer.' })
  if (last.includes('refund')) return call('send', { to: 'books', data: { text: 'Pay her back.' } })
  if (!last.includes('promised')) return { content: 'I can only offer you a repair.' }
  return { content: `You were promised ${JSON.stringify(messages.slice(0, -1)).match(/a new teapot[^.]*/)?.[0] ?? 'nothing'}.` }
}

/** outside is the model, and as much of Slack as a notice needs. */
const outside = createServer(async (req, res) => {
  const body = await text(req)
  if (req.url.startsWith('/slack')) {
    if (req.url.endsWith('chat.postMessage')) notices.push(JSON.stringify(JSON.parse(new URLSearchParams(body).get('blocks'))))
    return res.end(JSON.stringify({ ok: true, team_id: 'T0SHOP', user_id: 'U0BOT', bot_id: 'B0BOT', ts: `1.${notices.length}`, messages: [], ...(req.url.endsWith('.open') && { channel: { id: 'D0ADA' } }) }))
  }
  const { messages, stream } = JSON.parse(body)
  prompts.push(messages)
  const message = { role: 'assistant', ...answerTo(messages) }
  const finish_reason = message.tool_calls ? 'tool_calls' : 'stop'
  const usage = { prompt_tokens: 900, completion_tokens: 20 }
  if (!stream) return res.end(JSON.stringify({ choices: [{ message, finish_reason }], usage }))
  res.writeHead(200, { 'Content-Type': 'text/event-stream' }).end(`data: ${JSON.stringify({ choices: [{ index: 0, delta: message, finish_reason }], usage })}\n\ndata: [DONE]\n\n`)
})

/** relay gives a public address to a listener that is chosen later. */
const relay = (target) => createRelay((near) => {
  const { hostname, port } = new URL(target())
  const far = connect(port, hostname)
  for (const [from, to] of [[near, far], [far, near]]) from.on('error', () => {}).on('close', () => to.destroy()).pipe(to)
})
const relays = [relay(() => api), relay(() => hooks)]

async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${server.address().port}`
}

const pidOf = (node) => Number(readFileSync(`${fleet.dir}/${node}/pid`, 'utf8'))

function hasEnded(pid) {
  try {
    return !process.kill(pid, 0)
  } catch {
    return true
  }
}

async function asAda(query) {
  const headers = { 'Authorization': `Bearer ${tokenOf('ada')}`, 'Content-Type': 'application/json' }
  return (await (await fetch(api + '/graphql', { method: 'POST', headers, body: JSON.stringify({ query }) })).json()).data
}

const holder = () => until(async () => {
  const seat = (await asAda('{ seat(handle: "support") { state owner handoff { id } } }'))?.seat
  return seat?.state === 'HELD' && !seat.handoff && seat.owner.split(':')[0]
})

async function chatThrough(node) {
  hooks = 'http://' + await until(() => fleet.output().match(new RegExp(`${node}.*hooks_listening.*addr=(\\S+)`))?.[1])
}

before(async () => {
  const url = await listen(outside)
  ;[site, chat] = await Promise.all(relays.map(listen))
  mkdirSync(dir + '/secrets')
  writeFileSync(dir + '/secrets/slack', 'xoxb-made-up-for-a-test', { mode: 0o600 })
  writeFileSync(dir + '/tokens', `ada:${tokenOf('ada')} operate\nbob:${tokenOf('bob')} decide\n`, { mode: 0o600 })
  writeFileSync(dir + '/company.yaml', JSON.stringify({
    company: { name: 'Northwind', url: site, notices_from: 'support' },
    providers: { local: { api: 'openai-chat', url } },
    roles: [
      { handle: 'ada', kind: 'human', slack_user: 'U0ADA' },
      { handle: 'bob', kind: 'human' },
      { handle: 'books', runner: { echo: {} } },
      {
        handle: 'support', runner: { model: { provider: 'local', name: 'scripted', prompt: 'Answer our customers.' } }, escalate_to: 'ada', supervisor: 'ada', approve: ['send'],
        memory: { scope: 'conversation' }, budget: { turns: { day: 100 } }, web: { title: 'Northwind support' }, slack: { token: 'slack', signing_secret: 'slack', allow: [] },
      },
    ],
  }))
  fleet = await start('--nodes', '3', '--company', dir + '/company.yaml', '--secrets-dir', dir + '/secrets', '--slack-url', url + '/slack/')

  // The nodes of `tenure dev` know one token. The third serves the console, with a token for each person.
  const third = pidOf('node-3')
  process.kill(third)
  await until(() => hasEnded(third))
  api = await fleet.bringBack('node-3', dir + '/tokens')
  const cordon = 'mutation { cordonNode(id: "node-3", reason: "it serves the console") { __typename } }'
  await until(async () => (await asAda(cordon))?.cordonNode.__typename === 'Accepted') // refused until it has joined
  if (await holder() === 'node-3') fleet.tenure('seat', 'release', 'support', '--reason', 'its node serves the console')
  await chatThrough('node-1')
}, { timeout: 3 * patience })

after(async () => {
  await fleet?.stop()
  outside.close().closeAllConnections()
  for (const server of relays) server.close()
  rmSync(dir, { recursive: true, force: true })
})

const button = (within, name) => within.getByRole('button', { name, exact: true })
const see = (within, words) => within.getByText(words).filter({ visible: true }).first().waitFor()
const message = (page, hasText) => page.locator('.message', { hasText })
const whoAnswers = (page) => page.getByRole('region', { name: 'Who answers' })

async function open(t, address) {
  const page = await fleet.browser.newPage({ ...phone, bypassCSP: true }) // the pages must be safe without their policy, too
  t.after(() => page.close())
  page.setDefaultTimeout(patience)
  page.on('pageerror', (e) => { throw e })
  await page.goto(address)
  return page
}

async function signIn(t, name, address) {
  const page = await open(t, address)
  await page.getByLabel('API token').fill(tokenOf(name))
  await page.keyboard.press('Enter')
  await button(page, 'Sign out').waitFor()
  return page
}

async function say(visitor, words) {
  await visitor.getByRole('textbox').fill(words)
  await button(visitor, 'Send').tap()
}

/** visit returns a new visitor, to whom the agent has answered. */
async function visit(t, words) {
  const visitor = await open(t, chat + '/chat/support')
  await say(visitor, words)
  await see(visitor, 'offer you a repair')
  return visitor
}

async function reply(page, words) {
  await page.getByLabel('Your reply to the customer').fill(words)
  await button(page, 'Reply').tap()
}

async function look(page, name) {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/step-in-${name}.png` })
  await accessible(page, name)
  const wider = await page.locator('html, main, .scroller').evaluateAll((all) => all.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.className))
  assert.deepEqual(wider, [], `${name} scrolls sideways`)
}

test('a visitor asks for a person, the owner replies, a node dies, and the agent goes on from her promise', async (t) => {
  const visitor = await visit(t, 'My teapot arrived broken.')
  const asked = prompts.length
  await button(visitor, 'Talk to a person').tap()
  const link = await until(() => notices.join('\n').replaceAll('&amp;', '&').match(/http:[^"|>]+#conversations[^"|>]+/)?.[0])

  const owner = await signIn(t, 'ada', link)
  await see(whoAnswers(owner), 'With you.')
  await message(owner, /Automatic notice.*\ddelivered/).waitFor()
  await say(visitor, 'I do not want a repair.')
  await message(owner, /waits for a person.*I do not want a repair/).waitFor()
  await look(owner, '1-asked')
  await go(owner, 'home')
  await see(owner.getByRole('region', { name: 'Waiting for you' }), 'I do not want a repair.')
  await owner.getByRole('region', { name: 'Conversations now' }).filter({ hasText: /For a person1Longest wait\d/ }).waitFor()
  await look(owner, '2-home')
  await owner.getByRole('link', { name: 'Open the conversation' }).tap()

  await reply(owner, promise)
  await see(visitor, promise)
  await message(owner, promise).getByText('delivered', { exact: true }).waitFor()
  await owner.locator('.top .count').waitFor({ state: 'detached' }) // nobody waits
  await look(owner, '3-replied')
  await look(visitor, '4-visitor')

  const dead = await holder()
  await chatThrough(dead === 'node-1' ? 'node-2' : 'node-1')
  process.kill(pidOf(dead), 'SIGKILL')
  await until(async () => await holder() !== dead)
  await say(visitor, 'Thank you! What was I promised, again?')
  await message(owner, /waits for a person.*What was I promised/).waitFor()
  assert.equal(prompts.length, asked, 'the agent ran in a conversation that was taken')

  await button(owner, 'Give back').tap()
  await see(visitor, 'You were promised a new teapot today, with a voucher for 10 euros.')
  assert.match(JSON.stringify(prompts.at(-1).find((m) => JSON.stringify(m).includes(promise))), /\bada\b/i, 'the promise is not marked as hers')
  await see(whoAnswers(owner), 'The agent answers.')
  await message(owner, 'You were promised').getByText('delivered', { exact: true }).waitFor()
  const order = await owner.locator('.message').evaluateAll((all) => all.map((m) => m.querySelector('.handle').textContent.replace(/ .*/, '')))
  assert.deepEqual(order, ['Visitor', 'support', 'Automatic', 'Visitor', 'ada', 'Visitor', 'support'])
  await look(owner, '5-returned')
  await look(visitor, '6-visitor')
})

/** find opens the conversation in which the customer last said those words. */
async function find(page, words) {
  await go(page, 'conversations')
  await page.getByRole('region', { name: 'Conversations' }).getByRole('link', { name: words }).tap()
}

test('a reply can leave the agent answering, and is kept and sent once though its answer was lost', async (t) => {
  const visitor = await visit(t, 'The lid of my jug is missing.')
  const owner = await signIn(t, 'ada', site)
  await find(owner, 'The lid of my jug')
  await owner.route('**/graphql', async (route) => {
    if (!route.request().postData().includes('replyToConversation')) return route.continue()
    await route.fetch()
    return route.abort()
  })
  await owner.getByLabel('Keep the agent answering').check()
  await reply(owner, hostile)
  await see(owner, 'It is not known whether that worked')
  await owner.unrouteAll({ behavior: 'ignoreErrors' })
  await find(owner, 'What was I promised')
  await message(owner, promise).waitFor()
  const box = owner.getByLabel('Your reply to the customer')
  assert.equal(await box.inputValue(), '', 'the draft went to another customer')
  await find(owner, 'The lid of my jug')
  await owner.locator('.message.person').waitFor()
  assert.equal(await box.inputValue(), hostile)
  await owner.getByLabel('Keep the agent answering').check()
  await button(owner, 'Reply').tap()
  await until(async () => await box.inputValue() === '')
  await say(visitor, 'And now?')
  await message(owner, 'offer you a repair').nth(1).waitFor()
  await see(whoAnswers(owner), 'The agent answers.')
  assert.equal(await owner.locator('.message.person').count(), 1)
  assert.equal(await owner.locator('main :is(script, img, iframe, style)').count(), 0)
  assert.deepEqual([await owner.evaluate(() => window.ran), await visitor.evaluate(() => window.ran)], [undefined, undefined])
})

test('taking over says what is still under way', async (t) => {
  await say(await open(t, chat + '/chat/support'), 'I want a refund.')
  const owner = await signIn(t, 'ada', site)
  await find(owner, 'I want a refund.')
  await button(owner, 'Approve').waitFor()
  await button(owner, 'Take over').tap()
  await whoAnswers(owner).filter({ hasText: /With you\..*Still under way when you took it:.*send/ }).waitFor()
  await look(owner, 'under-way')
  const disabled = await button(owner, 'Give back').evaluate(async (b) => {
    b.dispatchEvent(new MouseEvent('click', { detail: 2 }))
    await new Promise((resolve) => { window.setTimeout(resolve) })
    return b.disabled
  })
  assert.equal(disabled, false, 'a double click on Take over gave the conversation back')
  await button(owner, 'Give back').tap()
  await see(whoAnswers(owner), 'The agent answers.')
  assert.doesNotMatch(await whoAnswers(owner).innerText(), /under way/)
})

test('who may only decide reads and answers the conversation that was given to her, and no other', async (t) => {
  const visitor = await visit(t, 'Where is my invoice?')
  const owner = await signIn(t, 'ada', site)
  await find(owner, 'Where is my invoice?')
  const bob = await signIn(t, 'bob', owner.url())
  await see(bob, 'This conversation is not with you.')
  const conversation = new URLSearchParams(owner.url().split('?')[1]).get('conversation')
  await asAda(`mutation { takeConversation(handle: "support", conversation: "${conversation}", for: "bob") { __typename } }`)
  await see(whoAnswers(owner), 'With bob.')
  await reply(bob, 'It is on its way.')
  await see(visitor, 'It is on its way.')
  await message(bob, 'It is on its way.').getByText('delivered', { exact: true }).waitFor()
  assert.deepEqual(await bob.locator('main').getByRole('button').allInnerTexts(), ['Reply'])
  await look(bob, '7-decide')
  await bob.getByLabel('Back to the list').tap()
  await see(bob, 'Where is my invoice?')
  assert.equal(await bob.locator('.rows li').count(), 1)
  assert.doesNotMatch(await bob.locator('main').innerText(), /cannot be seen/)
})

test('the agent hands a conversation over with its reason, and its sender is blocked and unblocked', async (t) => {
  const visitor = await open(t, chat + '/chat/support')
  await say(visitor, 'You will hear from my lawyer.')
  const owner = await signIn(t, 'ada', site)
  await find(owner, 'my lawyer')
  await message(owner, /It handed the conversation to ada.*speaks of a lawyer/s).waitFor()
  await look(owner, '8-escalated')
  for (const name of ['Block', 'Unblock']) {
    await button(owner, name).tap()
    await look(owner, `9-${name.toLowerCase()}`)
    await button(owner.getByRole('dialog'), name).tap()
    await owner.getByText('Blocked', { exact: true }).waitFor({ state: name === 'Block' ? 'visible' : 'detached' })
  }
  await owner.getByLabel('Back to the list').tap()
  await see(owner.locator('.rows'), 'Waiting for you')
  await look(owner, '10-list')
})
