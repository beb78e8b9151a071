// Every screen over a busy shop: how it looks, and what each caller gets of it. With SCREENSHOTS=DIR, pictures are saved there.
import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { json } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { accessible, browse, firstMatch, go, patience, tenure, terminate } from './fleet.mjs'
import { hostile } from './hostile.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-screens-')
const path = (relative) => new URL(relative, import.meta.url).pathname
const rights = { root: 'admin', olga: 'operate', rita: 'read', ada: 'decide', sam: 'operate seats=support', web: 'send' }
const tokenOf = (name) => name.repeat(8)
const prompt = 'You answer the customers of a tea shop, briefly and in their language.\n\nLook an order up before you say anything about it. If it arrived damaged, refund at most what was paid. The owner approves each refund, so promise nothing until you have the outcome.'
const exec = { exec: [process.execPath, path('agent.mjs')] }
const modelRole = (text) => ({
  runner: { model: { prompt: text, provider: 'local', name: 'scripted' }, timeout: '1h' }, price: { input: 2, output: 10 }, servers: ['shop'], supervisor: 'ada', approve: ['shop__refund'], memory: { scope: 'conversation' },
})
const company = (url) => ({
  company: { name: 'Northwind', budget: { usd: { day: 5, month: 50 } } },
  estate: {},
  providers: { local: { api: 'openai-chat', url } },
  servers: { shop: { command: [process.execPath, path('shop-server.mjs')], reads: ['get_order'] } },
  roles: [
    { handle: 'ada', title: 'Owner', kind: 'human' },
    { handle: 'support', title: 'Customer support', ...modelRole(prompt), concurrency: 2, budget: { tokens: { day: 100_000 } } },
    { handle: 'trade', title: 'Trade customers', ...modelRole(hostile) },
    { handle: 'stock', title: 'Warehouse', runner: exec },
    { handle: 'buyer', title: 'Purchasing', runner: exec },
    { handle: 'report', title: 'Analyst', runner: exec, schedules: [{ name: 'daily-report', cron: `0 ${(new Date().getUTCHours() + 4) % 24} * * *` }] },
  ],
})

/** answerTo is the scripted model. It never answers a customer who asks about gift wrap. */
function answerTo(messages) {
  const [all, last] = [JSON.stringify(messages.slice(1)), messages.at(-1)]
  const call = (name, args, content = null) => ({ content, tool_calls: [{ id: `c${messages.length}`, type: 'function', function: { name, arguments: JSON.stringify(args) } }] })
  const order = all.match(/order (A-\d+)/)?.[1]
  const called = (name) => messages.some((m) => m.tool_calls?.[0].function.name === name)
  if (all.includes('gift wrap')) return null
  if (last.role === 'user' && last.content.includes('Never mind')) return { content: 'Thank you, I will tell the owner.' }
  if (!order) return { content: 'We ship within two days.' }
  if (called('shop__refund')) return { content: 'I have refunded **€64.90**. You need not send anything back.' }
  const evil = order === 'A-666' ? hostile : undefined
  if (!called('recall')) return call('recall', { query: 'earlier refunds' })
  if (!called('shop__get_order')) return call('shop__get_order', { order, note: evil })
  return call('shop__refund', { order, eur: 64.9, reason: 'Broken in transit', ...(evil && { [evil]: evil }) }, evil ?? 'It was delivered this week and arrived broken, so I would refund the full price.')
}

const model = createServer(async (request, response) => {
  const message = answerTo((await json(request)).messages)
  if (!message) return
  const choice = { index: 0, message: { role: 'assistant', ...message }, finish_reason: message.tool_calls ? 'tool_calls' : 'stop' }
  response.setHeader('Content-Type', 'application/json').end(JSON.stringify({ choices: [choice], usage: { prompt_tokens: 1800, completion_tokens: 60 } }))
})

let node, addr, browser, task, thread

const as = async (name, ...args) => (await promisify(execFile)(tenure, ['--addr', addr, '--token-file', `${dir}/${name}`, ...args], { timeout: patience })).stdout.trim()
const root = (...args) => as('root', ...args)
const write = (seat, from, text, ...flags) => root('send', seat, '--data', JSON.stringify({ text }), '--from', `chat:${from}`, '--conversation', from, ...flags)
const see = (within, text) => within.getByText(text).filter({ visible: true }).first().waitFor()
const region = (page, name) => page.getByRole('region', { name, exact: true })
const button = (within, name) => within.getByRole('button', { name, exact: true })

async function open(t, address) {
  const page = await browser.newPage({ bypassCSP: true, viewport: { width: 1280, height: 860 } }) // the page must be safe without its policy, too
  t.after(() => page.close())
  page.setDefaultTimeout(patience)
  page.on('pageerror', (e) => { throw e })
  await page.goto(address)
  return page
}

async function signedIn(t, name) {
  const page = await open(t, await as(name, 'open'))
  await see(page, 'Live from')
  return page
}

async function fill() {
  await write('support', 'mia', 'The teapot of order A-17 arrived broken.', '--wait')
  const headers = { 'Authorization': `Bearer ${tokenOf('root')}`, 'Content-Type': 'application/json' }
  const { data } = await (await fetch(addr + '/graphql', { method: 'POST', headers, body: '{"query": "{ jobs { edges { node { id chain } } } }"}' })).json()
  const { id, chain } = data.jobs.edges[0].node
  thread = `thread?handle=support&chain=${chain}`
  await root('job', 'approve', id)
  await root('send', 'report', '--data', '{}', '--wait')
  await root('send', 'buyer', '--data', '{"text":"Our supplier has no teapots until March. Shall I order 50 elsewhere, at 8% more?"}', '--wait')
  await write('support', 'noah', 'Hello, the lid of order A-23 has a crack right through it. Can I have my money back?', '--wait')
  await write('support', 'noah', 'Never mind, it was only the glaze.')
  await write('support', 'lena', 'When do you ship?', '--wait')
  for (const name of ['omar', 'pia', 'quinn', 'rosa', 'tom']) await write('support', name, 'Do you offer gift wrap?')
  const add = async (...args) => JSON.parse(await root('task', 'add', ...args, '-o', 'json')).task.id
  task = await add('Find a second supplier', '--text', 'We need **50** teapots by March.', '--label', 'stock', '--priority', '1')
  await add('Announce the spring range', '--needs', task)
  await root('task', 'update', task, '--note', 'Ask for samples first.')
  writeFileSync(dir + '/page', '# Refunds\n\nOffer a replacement first.\n\n| Case | Refund |\n|---|---|\n| Broken | in full |\n| Late | shipping |')
  await root('page', 'put', 'policy/refunds.md', '--file', dir + '/page')
}

before(async () => {
  await once(model.listen(0, '127.0.0.1'), 'listening')
  for (const name of Object.keys(rights)) writeFileSync(`${dir}/${name}`, tokenOf(name), { mode: 0o600 })
  writeFileSync(`${dir}/tokens`, Object.entries(rights).map(([name, role]) => `${name}:${tokenOf(name)} ${role}\n`).join(''), { mode: 0o600 })
  writeFileSync(`${dir}/company.yaml`, JSON.stringify(company(`http://127.0.0.1:${model.address().port}/v1`), null, 2))
  const flags = ['--company', `${dir}/company.yaml`, '--data-dir', `${dir}/data`, '--api-listen', '127.0.0.1:0', '--api-tokens', `${dir}/tokens`]
  node = spawn(tenure, ['run', ...flags], { stdio: ['ignore', 'ignore', 'pipe'] })
  ;[addr, browser] = await Promise.all([firstMatch(node.stderr, /msg=node_started.* api=(\S+)\s/), browse()])
  await fill()
}, { timeout: 3 * patience })

after(async () => {
  await browser?.close()
  model.close().closeAllConnections()
  if (node) await terminate(node)
  rmSync(dir, { recursive: true, force: true, maxRetries: 5 })
})

/** screens has the address of each screen, and the texts or elements that it shows once it has loaded. */
const screens = () => ({
  'home': ['home', 'stoneware teapot', 'daily-report', 'of $50.00', 'No alarms', 'Asked for approval', 'of 2'],
  'conversations': ['conversations', 'gift wrap', 'When do you ship?'],
  'conversation': ['conversations?handle=support&conversation=noah', 'stoneware teapot', 'I will tell the owner'],
  'conversation-working': ['conversations?handle=support&conversation=omar', (main) => main.getByRole('heading', { name: 'omar' })],
  'jobs': ['jobs', 'stoneware teapot', 'approved and made'],
  'seat': ['seat?handle=support', 'tea shop', 'stoneware teapot', 'of 2', 'We ship'],
  'seat-chat': ['seat?handle=support&conversation=mia', 'approved and made'],
  'seat-mail': ['seat?handle=support&part=mail', 'gift wrap', 'is set aside'],
  'seat-memory': ['seat?handle=support&part=memory', 'When do you ship?'],
  'seat-calls': ['seat?handle=support&part=calls', 'shop__refund'],
  'seat-ownership': ['seat?handle=support&part=ownership', 'in epoch 1'],
  'thread': [thread, 'approved and made'],
  'tasks': ['tasks', 'blocked', 'second supplier'],
  'task': [`tasks?id=${task}`, 'samples'],
  'pages': ['pages?page=policy/refunds.md', 'in full'],
  'search': ['pages?search=refunds+teapots', 'We need'],
  'usage': ['usage', 'Cap $5.00', 'Cap $50.00', 'of 100K'],
  'fleet': ['fleet', 'No alarms'],
  'timeline': ['timeline', 'No seat had two holders'],
  'mail': ['mail', 'No message is set aside'],
  'events': ['events', 'seat-claimed'],
  'company': ['company', 'Northwind'],
})

const screenOf = (address) => address.replace(/^#|\?.*/g, '')

async function visit(page, [hash, ...texts]) {
  await go(page, hash)
  for (const text of texts) await (typeof text === 'function' ? text(page.locator('main')).waitFor() : see(page.locator('main'), text))
}

async function looksRight(page, name) {
  for (const colorScheme of ['light', 'dark']) {
    for (const width of [1280, 390]) {
      await page.emulateMedia({ colorScheme })
      await page.setViewportSize({ width, height: 860 })
      await accessible(page, `${name}, ${colorScheme}, ${width}`)
      const wider = await page.locator('html, main, dialog[open]').evaluateAll((all) => all.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.tagName))
      assert.deepEqual(wider, [], `${name} scrolls sideways at ${width}`)
      if (!process.env.SCREENSHOTS) continue
      await page.setViewportSize({ width, height: 860 + await page.locator('main').evaluate((main) => Math.min(2000, main.scrollHeight - main.clientHeight)) })
      await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${colorScheme}-${width}.png` })
    }
  }
}

test('Home and the seat show running and queued conversations, the wait and the day; what is not known is not zero', async (t) => {
  const page = await signedIn(t, 'root')
  const support = region(page, 'Seats').getByRole('listitem').filter({ hasText: 'Customer support' })
  await support.filter({ hasText: /Running2 of 2Queued3Longest wait\d+ (s|min)[1-9] turns in 24 h/ }).waitFor()
  await region(page, 'Conversations now').filter({ hasText: /Running2Queued3For a person2Longest wait\d/ }).waitFor()
  await region(page, 'Seats').getByRole('listitem').filter({ hasText: /Analyst.*Running0Queued0Longest waitnone1 turn in 24 h/ }).locator('.hours i').waitFor()
  await region(page, 'Seats').getByRole('listitem').filter({ hasText: /Purchasing.*Queued0Longest wait\d/ }).waitFor() // for ada
  await support.getByRole('link', { name: 'support' }).click()
  await region(page, 'Conversations now').filter({ hasText: /Running2 of 2Queued3.*raise roles\[\]\.concurrency/ }).waitFor()
  await see(region(page, 'Prompt'), prompt)
  await see(region(page, 'Waiting for a person'), 'query: earlier refunds')
  assert.equal(await page.getByText(/epoch|Fence/).count(), 0)
  await page.getByRole('link', { name: 'Ownership' }).click()
  await button(page, 'Fence').waitFor()

  await page.route('**/graphql', async (route) => {
    if (!route.request().postData().includes('load {')) return route.continue()
    const answer = JSON.parse(await (await route.fetch()).text(), (key, value) => (key === 'load' || key === 'turnsByHour' ? null : value))
    return route.fulfill({ json: answer })
  })
  await go(page, 'home')
  await support.filter({ hasText: 'Runningnot knownQueuednot knownLongest waitnot knownIts day is not known.' }).waitFor()
  await page.unrouteAll({ behavior: 'ignoreErrors' })
})

test('an approval shows the message, what was looked up, the reason, the arguments and its marks, also to who may only decide', async (t) => {
  const page = await signedIn(t, 'ada')
  const card = page.getByRole('listitem').filter({ hasText: 'A-23' })
  await card.filter({ hasText: /Newer mail:.*chat:noah.*has a crack.*recall not shown here.*get order \(shop\) order: A-23Order A-23: 1 stoneware teapot.*I would refund the full price/s }).waitFor()
  assert.deepEqual(await card.getByRole('row').allInnerTexts(), ['eur\t64.9', 'order\tA-23', 'reason\tBroken in transit'])
  await card.getByText('Exact JSON').click()
  await see(card, '"eur": 64.9,')
  await button(card, 'Approve').click()
  await see(page.getByRole('dialog'), 'This would')
  await looksRight(page, 'approve')
})

test('every screen fits, and axe finds nothing, light and dark, wide and narrow', async (t) => {
  const [, names] = readFileSync(path('../src/place.ts'), 'utf8').match(/const screens = \[(.*?)\]/s)
  const elsewhere = ['prompts'] // admins do not have it, so rehearsing.test.mjs looks at it
  assert.deepEqual(new Set([...Object.values(screens()).map(([hash]) => screenOf(hash)), ...elsewhere]), new Set(names.match(/\w+/g)), 'add the new screen to this test')
  const page = await signedIn(t, 'root')
  for (const [name, screen] of Object.entries(screens())) {
    await visit(page, screen)
    await looksRight(page, name)
  }
})

test('the navigation is one row on a phone, and a dialog does not outlive its screen', async (t) => {
  const page = await signedIn(t, 'root')
  await page.setViewportSize({ width: 360, height: 680 })
  const tops = await page.locator('.top nav > *').evaluateAll((all) => all.map((e) => e.getBoundingClientRect().top))
  assert.deepEqual([tops.length, new Set(tops).size], [6, 1])
  await button(page, 'More').click()
  await looksRight(page, 'menu')
  await page.keyboard.press('Escape')
  await page.getByRole('link', { name: 'Fleet' }).waitFor({ state: 'hidden' })
  for (const [here, name, next] of [['seat?handle=support', 'Pause', 'usage'], ['conversations?handle=support&conversation=lena', 'Erase', 'conversations']]) {
    await go(page, here)
    await button(page, name).click()
    await see(page.getByRole('dialog'), 'This would')
    await go(page, next)
    await page.getByRole('dialog').waitFor({ state: 'detached' })
  }
})

test('what an operator writes into a customer’s conversation does not pass for a reply to her', async (t) => {
  const page = await signedIn(t, 'root')
  await go(page, 'seat?handle=trade&part=chat')
  await see(page, 'Its tools are live')
  await write('trade', 'uma', 'When do you ship?', '--wait')
  await root('send', 'trade', '--data', '{"text":"We will call you."}', '--conversation', 'uma', '--wait')
  await go(page, 'conversations?handle=trade&conversation=uma')
  await see(page, 'not sent to the customer')
  assert.deepEqual(await page.locator('.message').evaluateAll((all) => all.map((m) => m.querySelector('.badge')?.textContent ?? '')), ['', '', 'to the agent, not to the customer', 'not sent to the customer'])
  await looksRight(page, 'aside')
})

const whole = ['Home', 'Conversations', 'Approvals', 'Tasks', 'Pages', 'Usage', 'Company', 'Fleet', 'Timeline', 'Inboxes', 'Events']
const deciding = ['Approve', 'Deny']
const operating = ['Answer', 'Cancel job', 'Pause', 'Release', 'Fence', 'Send', 'Drop', 'Stop', 'Take over']
const managing = ['Move', 'Drain', 'Cordon', 'New task', 'Edit']
const changing = new RegExp(`^(${[...deciding, ...operating, ...managing, 'Erase'].join('|')})$`)

/** What each caller has in the menu, and which buttons that change something. Only ada and admins decide her jobs. */
const allowed = {
  root: [whole, [...deciding, ...operating, ...managing, 'Edit company', 'Erase']],
  olga: [whole, [...operating.slice(1), ...managing]],
  rita: [whole, []],
  sam: [['Home', 'Conversations', 'Approvals'], operating.slice(2)],
  ada: [['Conversations', 'Approvals'], [...deciding, 'Answer']],
}

for (const [name, [menu, buttons]] of Object.entries(allowed)) {
  test(`a token with "${rights[name]}" gets no entry, link, button or error for what it may not do`, async (t) => {
    const page = await signedIn(t, name)
    const refusals = []
    page.on('response', async (r) => refusals.push(...(await r.text().catch(() => '')).match(/"message":"[^{]*\{"code":"FORBIDDEN"/g) ?? []))
    assert.deepEqual((await page.locator('.top nav a').allTextContents()).map((text) => text.replace(/\d.*/, '')), menu)
    const open = [...menu.map((title) => ({ Approvals: 'jobs', Inboxes: 'mail' })[title] ?? title.toLowerCase()), ...(menu.includes('Home') ? ['seat'] : []), ...(menu === whole ? ['thread'] : [])]
    const found = new Set()
    for (const [hash, ...texts] of Object.values(screens())) {
      const asked = open.includes(screenOf(hash))
      const shows = name === 'ada' && screenOf(hash) === 'conversations' ? ['No conversation is with you'] : menu === whole ? texts : texts.slice(0, 1)
      await visit(page, [hash, ...(asked ? shows : ['stoneware teapot'])]) // or else the first screen
      for (const text of await page.getByRole('button').allInnerTexts()) if (changing.test(text)) found.add(asked && hash === 'company' ? `${text} company` : text)
      const links = await page.locator('a[href^="#"]:not(.name)').evaluateAll((all) => all.map((a) => a.getAttribute('href')))
      assert.deepEqual(links.filter((href) => !open.includes(screenOf(href))), [], hash)
      assert.doesNotMatch(await page.locator('main').innerText(), /cannot be seen|may only|Sign in with/, hash)
      if (!buttons.includes('Move')) assert.equal(await button(page, 'Block').count(), 0, hash) // a block is for the whole company
      if (name === 'rita') assert.equal(await page.locator('main textarea').count(), 0, hash)
    }
    assert.deepEqual(found, new Set(buttons))
    assert.deepEqual(refusals, [])
  })
}

test('the signed-out page signs in with a token, and keeps none', async (t) => {
  const page = await open(t, addr + '/#jobs')
  const signIn = async (token) => {
    await page.getByLabel('API token').fill(token)
    await page.keyboard.press('Enter')
  }
  await signIn('not-the-token-of-anybody')
  await see(page, 'does not know that token')
  await looksRight(page, 'signed-out')
  await signIn(` ${tokenOf('ada')} `)
  await see(page, 'stoneware teapot')
  assert.doesNotMatch(page.url() + JSON.stringify(await page.context().storageState()), new RegExp(tokenOf('ada')))
  await button(page, 'Sign out').click()
  await signIn(tokenOf('web'))
  await see(page, 'web may only send mail')
  assert.equal(await page.locator('nav a').count(), 0)
})

test('a signed-out tab keeps its address when another tab signs in', async (t) => {
  const context = await browser.newContext()
  t.after(() => context.close())
  context.setDefaultTimeout(patience)
  const page = await context.newPage()
  await page.goto(addr + '/#conversations?conversation=lena&handle=support')
  await page.getByLabel('API token').waitFor()
  await (await context.newPage()).goto(await root('open'))
  await see(region(page, 'Conversation'), 'We ship within two days.')
})

test('hostile text in prompts, messages, steps and arguments runs nothing and loads nothing', async (t) => {
  await write('trade', 'eve', `About order A-666: ${hostile}`, '--wait')
  const page = await signedIn(t, 'root')
  const requests = []
  page.on('request', (r) => /\/(graphql|assets\/.*)$/.test(r.url()) || requests.push(r.url()))
  const inert = async () => {
    assert.equal(await page.locator('main :is(script, img, iframe, style, [onload])').count(), 0)
    assert.doesNotMatch(await page.locator('body').textContent(), /[\u202a-\u202e\u2066-\u2069]/)
    assert.equal(await page.evaluate(() => window.ran), undefined)
    assert.deepEqual(requests, [])
  }
  await go(page, 'seat?handle=trade')
  for (const place of ['.prompt', '.quoted', '.lookup > summary', '.lookup[open] > p', '.fact:has-text("Its reason")', '.values th', '.values td']) await see(page.locator(place), '-- hidden --')
  await inert()
  await looksRight(page, 'hostile')
  await go(page, 'conversations?handle=trade&conversation=eve')
  await region(page, 'Conversation').getByText('Steps').click()
  await see(region(page, 'Conversation'), 'recall')
  await page.locator('main details').evaluateAll((all) => all.forEach((e) => { e.open = true }))
  await looksRight(page, 'hostile-steps')
  await inert()
})

test('a token that may only decide answers its question', async (t) => {
  const page = await signedIn(t, 'ada')
  await page.getByPlaceholder('Your answer').fill('Twelve')
  await button(page, 'Answer').click()
  await see(page.getByRole('dialog'), 'This would')
  await button(page.getByRole('dialog'), 'Answer').click()
  await see(page, 'answered by ada')
})
