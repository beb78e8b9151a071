// The web chat on a shop's site of another origin, behind a load balancer. SHOTS=dir keeps screenshots.
import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, request } from 'node:http'
import { tmpdir } from 'node:os'
import { after, before, test } from 'node:test'
import { accessible, patience, reads, start, until } from './fleet.mjs'

const secret = 'the secret of the shop, long enough'
const dir = mkdtempSync(tmpdir() + '/tenure-chat-')
const phone = { viewport: { width: 360, height: 680 }, hasTouch: true, isMobile: true, deviceScaleFactor: 2 }
let fleet, chat, site
let target // the hooks listener that the balancer has chosen

const balancer = createServer((req, res) => {
  const onward = request(`http://${target}${req.url}`, { method: req.method, headers: req.headers, agent: false }, (answer) => {
    answer.on('error', () => res.destroy()).pipe(res.writeHead(answer.statusCode, answer.headers))
  })
  req.pipe(onward.on('error', () => res.destroy()))
  res.on('close', () => onward.destroy())
})

// Its styles would wreck a chat that is not shielded, and its policy is the strictest that the manual allows.
const shop = createServer((req, res) => {
  const { token = '', lang = 'en', fixed } = Object.fromEntries(new URL(req.url, 'http://shop').searchParams)
  const host = new URL(chat).origin
  res.writeHead(200, {
    'Content-Type': 'text/html; charset=utf-8',
    'Content-Security-Policy': `default-src 'none'; script-src ${host}; connect-src ${host}; style-src 'nonce-shop'; require-trusted-types-for 'script'`,
  })
  res.end(`<!doctype html><html lang="${lang}"><title>Shop</title><meta name="viewport" content="width=device-width">
    <style nonce="shop">html { font: 24px serif; color-scheme: light dark; background: Canvas } button, p { color: red; font-size: 40px }</style>
    <main><h1>Northwind</h1></main><script src="${chat}/widget.js" data-token="${token}" ${fixed ? `data-lang="${fixed}"` : ''} async></script>`)
})

async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return server.address().port
}

const hooksOf = (node) => until(() => fleet.output().match(new RegExp(`${node}.*hooks_listening.*addr=(\\S+)`))?.[1])

before(async () => {
  chat = `http://127.0.0.1:${await listen(balancer)}/chat/support`
  site = `http://localhost:${await listen(shop)}`
  mkdirSync(dir + '/secrets')
  writeFileSync(dir + '/secrets/shop', secret, { mode: 0o600 })
  writeFileSync(dir + '/company.yaml', `company: {name: Northwind}
roles:
  - {handle: ada, kind: human}
  - handle: support
    runner: {exec: [${process.execPath}, ${new URL('chat-agent.mjs', import.meta.url).pathname}, ${dir}/go]}
    concurrency: 4
    memory: {scope: sender}
    budget: {turns: {day: 100}}
    texts: {waits_for_decision: {de: Ich frage kurz nach.}}
    web: {origins: ["${site}"], title: Northwind support, greeting: "Hello! How can I help?", secret: shop, limits: {visitor: 3}}
`)
  // The agent waits for a file in dir.
  fleet = await start('--nodes', '3', '--company', dir + '/company.yaml', '--secrets-dir', dir + '/secrets', '--confine-except', 'support')
  target = await hooksOf('node-1')
}, { timeout: 2 * patience })

after(async () => {
  await fleet?.stop()
  for (const server of [balancer, shop]) server.close().closeAllConnections()
  rmSync(dir, { recursive: true, force: true })
})

async function visit(address, options, browser = fleet.browser) {
  const page = await (await browser.newContext(options)).newPage()
  page.setDefaultTimeout(patience)
  page.on('pageerror', (e) => { throw e })
  await page.goto(address)
  return page
}

const press = (page, name) => page.getByRole('button', { name, exact: true }).click()
const shows = (page, text) => page.getByRole('log').getByText(text).waitFor()
const said = (page) => page.getByRole('log').locator('.bubble').allTextContents()

async function say(page, text) {
  await page.getByRole('textbox').fill(text)
  await press(page, 'Send')
}

async function look(page, name) {
  for (const colorScheme of ['dark', 'light']) {
    await page.emulateMedia({ colorScheme })
    await page.locator(`tenure-chat[data-theme=${colorScheme}]`).waitFor({ state: 'attached' })
    await accessible(page, `${name}, ${colorScheme}`)
    if (process.env.SHOTS) await page.screenshot({ path: `${process.env.SHOTS}/${name}-${colorScheme}.png` })
  }
}

function token(claims) {
  const signed = [{ alg: 'HS256', typ: 'JWT' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  return `${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`
}

test('the stream opens with POST, and with GET on an older node', async () => {
  // Only a page of the chat's own origin can read an older node's refusal.
  for (const [address, refuse] of [[chat, (route) => route.fulfill({ status: 405 })], [site, (route) => route.abort()]]) {
    const page = await visit('about:blank')
    const methods = []
    await page.route('**/events?*', (route) => {
      methods.push(route.request().method())
      return methods.at(-1) === 'POST' ? refuse(route) : route.continue()
    })
    await page.goto(address)
    if (address === site) await press(page, 'Northwind support')
    await say(page, 'Anybody there?')
    await page.locator('.agent', { hasText: 'Anybody there?' }).waitFor()
    assert.deepEqual(methods.slice(0, 2), ['POST', 'GET'])
    await page.close()
  }
})

test('on a phone, text and file names stay text, and what is over a limit is kept with the reason', async () => {
  const page = await visit(site, phone)
  await press(page, 'Northwind support')
  const text = '<img src=x onerror=alert(1)> [pay](javascript:alert`1`) ![](https://other.example/a.png) ' + 'w'.repeat(60)
  const name = '<b>"receipt".txt'
  await say(page, text)
  await page.locator('.agent', { hasText: '<img src=x' }).waitFor()
  const attach = (...files) => page.locator('input[type=file]').setInputFiles(files.map(([name, bytes]) => ({ name, mimeType: 'text/plain', buffer: Buffer.alloc(bytes, 'a') })))
  await attach([name, 3000], ['film.mov', (20 << 20) + 1])
  await page.getByRole('alert').getByText(/film.mov.* is too large/).waitFor()
  await look(page, 'phone-files')
  await press(page, 'Send')
  await shows(page, 'I have 3000 bytes.')
  await shows(page, name)
  assert.equal(await page.locator('tenure-chat').locator('img, b, a:not([href^="https://other.example/"])').count(), 0)
  assert.equal(await page.locator('.scroller').evaluate((e) => e.scrollWidth - e.clientWidth), 0)

  await say(page, 'x'.repeat(8001))
  await page.getByRole('alert').getByText('8000 characters').waitFor()
  await say(page, 'Third')
  await shows(page, 'Reply: Third')
  await say(page, 'Fourth')
  await page.getByRole('alert').getByText('cannot take more messages today').waitFor()
  assert.equal(await page.getByRole('textbox').inputValue(), 'Fourth')
  await look(page, 'phone-limit')

  page.once('dialog', (dialog) => dialog.accept())
  await press(page, 'Start a new chat')
  await say(page, 'Fresh')
  await shows(page, 'Reply: Fresh')
  assert.deepEqual(await said(page), ['You: Fresh', 'Reply: Fresh'])
  await page.context().close()
})

test('a user has one chat on two devices, and others see nothing of it', async () => {
  const now = Math.floor(Date.now() / 1000)
  const first = await visit(`${site}/?token=${token({ sub: '42', exp: now + 3600 })}`)
  await press(first, 'Northwind support')
  await first.keyboard.type('My address')
  await first.keyboard.press('Enter')
  await shows(first, 'Hello 42. My address')
  await first.keyboard.press('Escape')
  await first.locator('.launcher[aria-expanded=false]:focus').waitFor()

  const second = await visit(chat) // the chat's own page
  await say(second, 'Anonymous')
  await shows(second, 'Reply: Anonymous')
  assert.deepEqual(await said(second), ['You: Anonymous', 'Reply: Anonymous'])
  await second.evaluate((tokens) => window.tenureChat.signIn(() => tokens.shift()), [token({ sub: '42', exp: now - 3600 }), token({ sub: '42', exp: now + 3600 })])
  await shows(second, 'Hello 42. My address')
  assert.deepEqual(await said(second), ['You: My address', 'Reply: Hello 42. My address'])
  await second.evaluate(() => window.tenureChat.signOut())
  await shows(second, 'Reply: Anonymous')
  assert.deepEqual(await said(second), ['You: Anonymous', 'Reply: Anonymous'])
  await Promise.all([first, second].map((page) => page.context().close()))
})

test('the fixed texts follow the page’s language, also when that changes', async () => {
  const page = await visit(`${site}/?lang=de-AT`, phone)
  await press(page, 'Northwind support')
  await page.getByPlaceholder('Nachricht schreiben').fill('refund')
  await press(page, 'Senden')
  await shows(page, 'Hinweis: Ich frage kurz nach.')
  await page.getByRole('status').getByText(/^Sie können die Seite verlassen/).waitFor()
  await page.getByRole('textbox', { name: 'Nachricht' }).fill('Half a word')
  await look(page, 'phone-german')

  await page.evaluate(() => { document.documentElement.lang = 'fr' })
  await shows(page, 'J’attends une personne')
  await page.getByRole('button', { name: 'Fermer le chat' }).waitFor()
  assert.equal(await page.getByPlaceholder('Écrivez un message').inputValue(), 'Half a word')
  assert.equal(await page.locator('tenure-chat').getAttribute('lang'), 'fr')

  await page.evaluate(() => { document.documentElement.lang = 'it' }) // the role's, then
  await shows(page, 'I am waiting for a person')
  assert.equal((await said(page)).length, 2)
  fleet.tenure('job', 'answer', await until(() => fleet.tenure('job', 'ls').match(/job-\w+/)?.[0]), 'No.') // another test takes the first open job
  await shows(page, 'Ada says')
  await page.context().close()
})

/** settle lets the page take in the answers that it has got, and draw them. */
const settle = (page) => page.evaluate(async (url) => {
  await (await fetch(url)).text()
  for (const _ of [1, 2]) await new Promise(requestAnimationFrame)
}, `${chat}/settings?lang=en`)

test('data-lang goes before the page’s language, and numbers are as the visitor’s region has them', async () => {
  for (const [locale, size] of [['de-CH', '1.5 MB'], ['en-US', '1,5 MB']]) {
    const page = await visit('about:blank', { locale })
    const message = { id: '1', from: 'visitor', text: '', at: new Date(), files: [{ name: 'a', bytes: 3 << 19 }] }
    await page.route('**/events?*', (route) => route.fulfill({ body: `event: message\ndata: ${JSON.stringify(message)}\n\nevent: ready\ndata: {}\n\n`, headers: { 'Access-Control-Allow-Origin': '*' } }))
    await page.goto(`${site}/?lang=fr&fixed=de`)
    await press(page, 'Northwind support')
    await page.getByPlaceholder('Nachricht schreiben').fill('Hallo')
    await press(page, 'Senden')
    await reads(page.locator('.file small'), [size])
    await page.context().close()
  }
})

test('the language that the page chose last counts, and the chat keeps it when no other can be read', async () => {
  const page = await visit('about:blank')
  const choose = (lang) => page.evaluate((to) => { document.documentElement.lang = to }, lang)
  const held = {}
  await page.route(/settings\?lang=(de|es|it)/, (route) => { held[route.request().url().slice(-2)] = route })
  await page.goto(`${site}/?lang=de`)
  await until(() => held.de)
  await choose('fr') // before the chat has started
  await held.de.continue()
  await press(page, 'Northwind support')
  await page.getByPlaceholder('Écrivez un message').waitFor()
  await choose('es')
  await until(() => held.es)
  await choose('it')
  await (await until(() => held.it)).fulfill({ status: 404, headers: { 'Access-Control-Allow-Origin': '*' } })
  await held.es.continue()
  await (await held.es.request().response()).finished()
  await settle(page)
  assert.equal(await page.locator('tenure-chat').getAttribute('lang'), 'fr')
  await page.context().close()
})

test('a request for a person is repeated under one id, and not for ever', async () => {
  const page = await visit('about:blank')
  const ids = []
  await page.clock.install()
  await page.route('**/settings?*', async (route) => route.fulfill({ json: { ...await (await route.fetch()).json(), escalates: true } }))
  await page.route('**/person?*', (route) => { ids.push(route.request().headers()['idempotency-key']); return route.fulfill({ status: 503 }) })
  await page.goto(chat)
  await press(page, 'Talk to a person')
  await reads(page.getByRole('status'), ['Sending…'])
  assert.equal(await page.getByRole('button', { name: 'Talk to a person' }).count(), 0)
  await reads(async () => { await page.clock.runFor(1000); return page.getByRole('alert').allTextContents() }, ['Sorry, I cannot get a person for you right now.'])
  assert.deepEqual([ids.length > 1, new Set(ids).size], [true, 1])
  await page.context().close()
})

test('a visitor who must sign in cannot ask for a person', async () => {
  const page = await visit('about:blank')
  await page.route('**/settings?*', async (route) => route.fulfill({ json: { ...await (await route.fetch()).json(), escalates: true, require_sign_in: true } }))
  await page.goto(chat)
  await page.getByText('Please sign in to chat.').waitFor()
  assert.equal(await page.getByRole('button', { name: 'Talk to a person' }).count(), 0)
  await page.context().close()
})

test('a node of an earlier release sends no texts, and the chat is in English', async () => {
  const page = await visit('about:blank')
  await page.route('**/settings?*', (route) => route.fulfill({ json: { title: 'Old', greeting: '', max_text: 8000, max_files: 0 }, headers: { 'Access-Control-Allow-Origin': '*' } }))
  await page.goto(`${site}/?lang=de`)
  await press(page, 'Old')
  await page.getByPlaceholder('Write a message').waitFor()
  assert.equal(await page.getByRole('button', { name: 'Talk to a person' }).count(), 0)
  await page.context().close()
})

test('a visitor asks for a person, and reads her reply under her name', async () => {
  // The test plays the seat. Each stream has all events so far, and ends, so that the chat asks again.
  const page = await visit('about:blank', phone)
  const entries = []
  let state = 'idle'
  let status = 429
  let asked = 0
  const add = (entry) => entries.push({ id: String(entries.length), at: new Date().toISOString(), ...entry })
  const event = (name, data) => `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`
  await page.route('**/settings?*', async (route) => route.fulfill({ json: { ...await (await route.fetch()).json(), escalates: true } }))
  await page.route('**/events?*', (route) => route.fulfill({ body: entries.map((e) => event('message', e)).join('') + event('ready', {}) + event('status', { state }) }))
  await page.route('**/person?*', (route) => { asked++; return route.fulfill({ status, json: { errors: [{ message: 'Nobody is there.' }] } }) })
  await page.goto(chat)
  const button = page.getByRole('button', { name: 'Talk to a person' })
  await button.waitFor()
  await look(page, 'phone-ask')
  await button.click()
  await page.getByRole('alert').getByText('Nobody is there.').waitFor()
  assert.equal(asked, 1, 'a refusal was tried again')
  status = 202
  await button.click()
  await page.getByRole('status').getByText('A person will answer you here.').waitFor()
  add({ from: 'notice', notice: 'escalated', text: 'A person will answer you here.' })
  await shows(page, 'A person will answer you here.')
  assert.deepEqual([await page.getByRole('status').textContent(), await button.count()], ['', 0])

  add({ from: 'agent', by: 'Ada <b>', text: 'Hello! I refund **all** of it, see https://shop.example/a_b_c.' })
  add({ from: 'visitor', text: 'Thank you. When will I have them?' })
  state = 'person'
  await page.getByRole('status').getByText('Your message is waiting for a person.').waitFor()
  assert.equal((await said(page))[1], 'Ada <b>: Hello! I refund **all** of it, see https://shop.example/a_b_c.')
  assert.equal(await page.getByRole('link').getAttribute('href'), 'https://shop.example/a_b_c')
  assert.equal(await button.count(), 0)
  await look(page, 'phone-person')

  add({ from: 'agent', text: 'By Friday.' })
  await button.waitFor()
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  await page.context().close()
})

test('a site that is not listed is told why it has no chat', async () => {
  const page = await visit('about:blank')
  await Promise.all([page.waitForEvent('console', (m) => m.text().includes('web.origins')), page.goto(site.replace('localhost', '127.0.0.1'))])
  assert.equal(await page.locator('tenure-chat').count(), 0)
  await page.context().close()
})

test('a reply streams, and the chat survives a reload, a wait and a killed node', async () => {
  const holder = await until(() => fleet.tenure('seat', 'ls').match(/node-\d/)?.[0])
  const other = holder === 'node-2' ? 'node-3' : 'node-2'
  target = await hooksOf(other)
  const page = await visit(site, { viewport: { width: 1100, height: 760 } })
  await press(page, 'Northwind support')
  await say(page, 'Where is my order A-17?')
  await page.getByText('left our warehouse').waitFor()
  target = await hooksOf(holder)
  await page.reload()
  await page.getByText('left our warehouse').waitFor()
  assert.deepEqual(await said(page), ['You: Where is my order A-17?'])
  await look(page, 'wide-streaming')
  writeFileSync(dir + '/go', '')
  await page.getByRole('log').getByRole('link', { name: /track it.*post.example/ }).waitFor()

  await say(page, 'That is too late. I would like a refund.')
  await page.getByRole('status').getByText('come back for the answer').waitFor()
  await shows(page, 'I am waiting for a person')
  await look(page, 'wide-waiting')

  // The node has the seat and the browser's stream. A message is on its way while the page is reloaded.
  process.kill(Number(readFileSync(`${fleet.dir}/${holder}/pid`, 'utf8')), 'SIGKILL')
  await say(page, 'Are you still there?')
  await page.getByRole('status').getByText('Reconnecting').waitFor()
  await page.goto('about:blank')
  target = await hooksOf(other)
  await page.goto(site)
  await shows(page, 'Reply: Are you still there?')
  await press(page, 'Close chat')

  const api = ['--addr', readFileSync(`${fleet.dir}/${other}/addr`, 'utf8').trim()]
  fleet.tenure(...api, 'job', 'answer', fleet.tenure(...api, 'job', 'ls').match(/job-\w+/)[0], 'Refunded in full.')
  await page.getByRole('button', { name: 'new reply' }).waitFor()
  await look(page, 'wide-unread')
  await press(page, 'Northwind support: new reply')
  await shows(page, 'Refunded in full.')
  const all = await said(page)
  assert.deepEqual(all.filter((text) => !text.includes('cannot work on this right now')).map((text) => text.slice(0, 18)), [
    'You: Where is my o', 'Reply: Order A-17 ', 'You: That is too l', 'Notice: I am waiti', 'You: Are you still', 'Reply: Are you sti', 'Reply: Ada says: R',
  ])
  assert.deepEqual(await page.context().cookies(), [])
  await page.context().close()
})

test('tenure dev prints the address of the demo’s chat, which waits for an approval', async (t) => {
  const demo = await start()
  t.after(() => demo.stop())
  const page = await visit(await until(() => demo.output().match(/chat +(http:\S+)/)?.[1]), { viewport: { width: 1100, height: 760 } }, demo.browser)
  await say(page, 'Do you print on canvas?')
  await shows(page, 'I only follow a script')
  await say(page, 'Then a reprint, please')
  await shows(page, 'I am waiting for a person')
  const jobs = demo.tenure('job', 'ls').match(/job-\w+/g) // the demo's schedule has one too, sooner or later
  demo.tenure('job', 'approve', jobs.find((id) => demo.tenure('job', 'show', id).includes('web chat')))
  await shows(page, 'free reprint')
  await look(page, 'page')
})
