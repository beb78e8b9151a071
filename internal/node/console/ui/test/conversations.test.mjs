// The screen Conversations, over a shop with a scripted model. With SCREENSHOTS=DIR, pictures are saved there. Those in
// docs/img are steps-light-1280.png and steps-dark-1280.png as WebP, taken with Inter as the system's font.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { json } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { accessible, firstMatch, go, patience, start, tenure } from './fleet.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-conversations-')
const hostile = '<img src=/loaded onerror=window.ran=1><script>window.ran=1</script>![x](/loaded) \u202egpj.exe'
const call = (name, args) => ({ name: `shop__${name}`, arguments: typeof args === 'string' ? args : JSON.stringify(args) })
let fleet, page, release
const released = new Promise((resolve) => (release = resolve))

/** scripts has the model's answers in a turn, by a word of its mail. An answer in two parts pauses between them. */
const scripts = {
  Thanks: ['You are welcome, Mia. Enjoy your tea!'],
  teapot: [call('get_order', { order: 'A-17' }), call('track_parcel', { order: 'A-17' }), 'I am sorry about the lid, Mia. A **new teapot** leaves our warehouse today, and you need not send anything back.'],
  refund: [call('get_order', { order: 'A-23' }), call('refund', { order: 'A-23', eur: 64.9 })],
  Where: [['Your order left our warehouse ', 'this morning.']],
  gift: [['Gift wrapping is ', 'free.']],
  Saturday: ['Yes, from ten to four.'],
  dishwasher: ['Yes, all our mugs are dishwasher safe.'],
  onerror: [call('get_order', `{"order":${JSON.stringify(hostile)},"id":9007199254740993}`), call('track_parcel', { order: hostile }), hostile],
}

/** outside is the model, a callback that is down, and one that works. */
const outside = createServer(async (req, res) => {
  if (req.url === '/callback') return res.writeHead(503).end()
  if (req.url === '/desk') return res.end()
  const { messages, stream } = await json(req)
  const since = messages.slice(messages.findLastIndex((m) => m.role === 'user'))
  const { content } = since[0] // in parts, if it has files
  const { text } = JSON.parse((content[0].text ?? content).split('\n')[0]).events[0].data
  const script = text ? Object.entries(scripts).find(([word]) => text.includes(word))?.[1] : ['I have refunded €64.90.'] // after the approval
  if (!script) return res.writeHead(400).end('{"error":{"message":"The prompt was refused."}}')
  const answer = script[since.filter((m) => m.role === 'assistant').length]
  const tool_calls = answer.name && [{ index: 0, id: `call${messages.length}`, type: 'function', function: answer }]
  const usage = { prompt_tokens: 1400 + 180 * since.length, completion_tokens: tool_calls ? 42 : 96 }
  const finish_reason = tool_calls ? 'tool_calls' : 'stop'
  const [first, rest] = tool_calls ? [null] : [answer].flat()
  await setTimeout(tool_calls ? 350 : 600)
  if (!stream) return res.end(JSON.stringify({ choices: [{ message: { role: 'assistant', content: first, tool_calls }, finish_reason }], usage }))
  const send = (chunk) => res.write(`data: ${JSON.stringify(chunk)}\n\n`)
  res.writeHead(200, { 'Content-Type': 'text/event-stream' })
  send({ choices: [{ index: 0, delta: { role: 'assistant', content: first, tool_calls } }] })
  if (rest) await released
  send({ choices: [{ index: 0, delta: { content: rest }, finish_reason }], usage })
  res.end('data: [DONE]\n\n')
})

before(async () => {
  await once(outside.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${outside.address().port}`
  const runner = { model: { provider: 'local', name: 'scripted', prompt: 'Answer our customers.', price: { input: 3, output: 15 } } }
  mkdirSync(dir + '/secrets')
  writeFileSync(dir + '/secrets/app', 'whsec_bWFkZSB1cCBmb3IgYSB0ZXN0IG9mIHRoZSBjb25zb2xl', { mode: 0o600 })
  writeFileSync(dir + '/company.yaml', JSON.stringify({
    company: { name: 'Northwind' },
    providers: { local: { api: 'openai-chat', url } },
    callbacks: { app: { url: url + '/callback', secret: 'app' }, desk: { url: url + '/desk', secret: 'app' } },
    servers: { shop: { command: [process.execPath, new URL('orders.mjs', import.meta.url).pathname], reads: ['get_order', 'track_parcel'] } },
    roles: [
      { handle: 'ada', kind: 'human' },
      { handle: 'support', runner, concurrency: 2, servers: ['shop'], supervisor: 'ada', approve: ['shop__refund'], memory: { scope: 'sender' } },
      { handle: 'books', runner },
      { handle: 'report', runner: { echo: {} } },
    ],
  }))
  fleet = await start('--company', dir + '/company.yaml', '--secrets-dir', dir + '/secrets')
  fleet.screen = 'conversations'
  page = await fleet.open({ viewport: { width: 1280, height: 860 }, deviceScaleFactor: process.env.SCREENSHOTS ? 1.5 : 1 })
}, { timeout: patience })

after(async () => {
  release()
  await fleet?.stop()
  outside.close().closeAllConnections()
  rmSync(dir, { recursive: true, force: true })
})

/** write sends a customer's message. It cannot wait for the reply, since this process is the model. */
function write(from, name, data, ...flags) {
  const seat = from.startsWith('slack') ? 'books' : 'support'
  fleet.tenure('send', seat, '--data', JSON.stringify(data), '--from', from, ...(name ? ['--from-name', name] : []), '--conversation', from, ...flags)
}

function attach(name, content) {
  writeFileSync(`${dir}/${name}`, content)
  return ['--attach', `${dir}/${name}`]
}

const region = (name, of = page) => of.getByRole('region', { name, exact: true })
const rows = (of) => region('Conversations', of).getByRole('listitem')
const see = (text, within = region('Conversation')) => within.getByText(text).first().waitFor()
const button = (name, within = page) => within.getByRole('button', { name, exact: true })
const step = (hasText) => page.locator('summary.step-row', { hasText }).first()

/** lists waits until the list has these customers, in that order. */
const lists = (...names) => page.waitForFunction((want) => !document.querySelector('.rows')?.textContent.includes('Loading')
  && [...document.querySelectorAll('.rows li b')].map((b) => b.textContent).join() === want, names.join())

/** listed waits until the list previews a customer's question, in that state or else done. */
const listed = (hasText, state) => rows().filter({ hasText }).filter(state ? { hasText: state } : { hasNot: page.locator('.badge') }).waitFor()

async function open(name) {
  await go(page, 'conversations')
  await rows().getByRole('link', { name }).click()
  await region('Conversation').getByRole('heading', { name }).waitFor()
}

/** look checks the page light and dark, wide and narrow. */
async function look(name, height = 860) {
  for (const [colorScheme, width] of [...(process.env.SCREENSHOTS ? [['light', 390], ['dark', 1280]] : []), ['dark', 390], ['light', 1280]]) {
    await page.emulateMedia({ colorScheme })
    await page.setViewportSize({ width, height })
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${colorScheme}-${width}.png` })
    await accessible(page, `${name}, ${colorScheme}, ${width}`)
    const overflowing = await page.locator('main, .scroller, .rows, dialog').evaluateAll((all) => all.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.className))
    assert.deepEqual(overflowing, [], `${name} scrolls sideways at ${width}`)
  }
}

/** photo returns a PNG of a teapot. */
const photo = async () => Buffer.from(await page.evaluate(() => {
  const c = Object.assign(document.createElement('canvas'), { width: 300, height: 130 }).getContext('2d')
  const fill = (colour, path) => { c.fillStyle = colour; c.fill(new Path2D(path)) }
  fill('#efe6d8', 'M0 0h300v130H0z')
  fill('#d6c2a2', 'M0 108h300v22H0z')
  fill('#3f7f86', 'M118 116a48 44 0 1 1 64 0zM108 96q-22-6-32-48h14q8 22 20 22zM190 56q42-6 36 24t-38 22l2-9q24 4 27-14t-25-14z')
  fill('#2f6268', 'M122 45q12-16 26-15l-4 7 5 8zM156 44l-5-8 6-8q14 1 24 14zM156 24a6 6 0 1 1 10 1z')
  return c.canvas.toDataURL().split(',')[1]
}), 'base64')

test('conversations are listed by state, channel, seat and customer', async () => {
  await see('No conversations yet', region('Conversations'))
  write('email:tom@example.org', 'Tom Becker', { subject: 'Mugs', text: 'Can the mugs go in the dishwasher?' })
  await listed('Can the mugs go')
  write('email:mia@example.org', 'Mia Müller', { subject: 'Order A-17', text: 'My teapot came today, but its lid is broken.' }, '--reply-to', 'callback:desk', ...attach('lid.png', await photo()))
  await listed('My teapot came today', 'Call failed') // the carrier has no parcel
  write('slack:U042', 'Priya Nair', { text: 'Please book invoice 1042.' })
  await listed('invoice 1042', 'Failed')
  write('email:noah@example.org', 'Noah Okafor', { subject: 'Order A-23', text: 'It came too late. I would like a refund.' })
  await listed('I would like a refund', 'Waiting for a person')
  write('web:support:user:88', 'Sofia Rossi', { text: 'Where is my order?' })
  write('web:support:visitor:3fa9c1d2e4', '', { text: 'Do you offer gift wrapping?' })
  await button('Working 2').waitFor()
  write('web:support:user:91', 'Kenji Sato', { text: 'Are you open on Saturday?' })
  await lists('Kenji Sato', 'Visitor 3fa9c1', 'Sofia Rossi', 'Noah Okafor', 'Priya Nair', 'Mia Müller', 'Tom Becker')
  await look('list')
  for (const [name, ...want] of [['Waiting 1', 'Noah Okafor'], ['Queued 1', 'Kenji Sato'], ['Failed', 'Priya Nair'], ['Done', 'Mia Müller', 'Tom Becker']]) {
    await button(name).click()
    await lists(...want)
  }
  await button('All').click()
  await page.getByLabel('Channel').selectOption('E-mail')
  await lists('Noah Okafor', 'Mia Müller', 'Tom Becker')
  await page.getByLabel('Search conversations').pressSequentially('mia muller')
  await lists('Mia Müller')
  await page.reload()
  await lists('Mia Müller')
  await page.getByLabel('Search conversations').fill('dishwasher')
  await lists('Tom Becker')
  await page.getByLabel('Seat').selectOption('books')
  await see('No conversation matches', region('Conversations'))
})

test('a reply opens into its steps, beside the message and its photo', async () => {
  await open('Mia Müller')
  await see('its lid is broken')
  await see(/^delivered$/)
  await page.locator('.file canvas:visible').waitFor()
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'lid.png' }).click()])
  assert.deepEqual([download.suggestedFilename(), readFileSync(await download.path())], ['lid.png', readFileSync(dir + '/lid.png')])
  await page.getByText('Steps', { exact: true }).click()
  await step(/^Model.*\d m?s\$0\.005\d$/).waitFor()
  const bars = await page.locator('.span :is(.model, .tool, .bad)').evaluateAll((all) => all.map((bar) => parseFloat(bar.style.left)))
  assert.equal(new Set(bars).size, 5)
  assert.deepEqual(bars, bars.toSorted((a, b) => a - b))
  await page.evaluate(() => document.activeElement.blur())
  await page.mouse.move(0, 0)
  await look('steps', 970) // so that all of it fits
  await step('shop__get_order').click()
  await step('shop__track_parcel failed').click()
  for (const text of ['"order": "A-17"', '"item":"Teapot, 1.2 l"', 'the carrier has no parcel']) await see(text)
  await look('values')
})

test('a failure says why, and an approval is decided in its conversation', async () => {
  await open('Priya Nair')
  await see('The prompt was refused')
  await look('failed')
  await go(page, 'jobs')
  await page.getByRole('link', { name: 'Conversation', exact: true }).click()
  await region('Conversation').getByRole('heading', { name: 'Noah Okafor' }).waitFor()
  await button('Approve').waitFor()
  await look('approval')
})

test('a running turn shows its preview, and can be stopped', async () => {
  await open('Visitor 3fa9c1')
  await see('Gift wrapping is')
  await page.getByText('Turns and cost').last().click()
  await page.locator('.request .badge', { hasText: 'running' }).waitFor()
  await button('Cancel').click()
  await page.getByRole('dialog').getByText(/^This would/).waitFor()
  await button('Back').click()
  await button('Stop').click()
  await see('This would cancel the open work', page.getByRole('dialog'))
  await page.getByLabel('Reason').fill('it hangs')
  await button('Stop', page.getByRole('dialog')).click()
  await see(/^stopped$/)
  await listed('open on Saturday') // the queued customer got its lane
  await open('Sofia Rossi')
  await see('left our warehouse')
  await page.getByText('Steps so far').click()
  await step('Instructions').waitFor()
  await look('live')
  release()
  await see('left our warehouse this morning.', page.locator('.message:not(.live)'))
  await see(/^Done$/)
  assert.equal(await region('Conversation').getByText('Where is my order?').count(), 1)
  await open('Noah Okafor')
  await button('Approve').click()
  await see('This would', page.getByRole('dialog'))
  await button('Approve', page.getByRole('dialog')).click()
  await see('I have refunded')
})

test('a replay shows the same conversation, and offers nothing to do', async (t) => {
  fleet.tenure('event', 'export', '--file', dir + '/history.jsonl')
  const replay = spawn(tenure, ['replay', dir + '/history.jsonl'], { stdio: ['ignore', 'pipe', 'ignore'] })
  const live = page
  t.after(async () => { await page.close(); page = live; replay.kill() })
  page = await fleet.browser.newPage()
  page.setDefaultTimeout(patience)
  await page.goto(await firstMatch(replay.stdout, /(http\S+)\s/))
  await page.getByText('A replay of the history').waitFor()
  await open('Mia Müller')
  await see('its lid is broken')
  await page.getByText('Steps', { exact: true }).click()
  await step('shop__track_parcel failed').waitFor()
  await page.getByRole('button', { name: 'lid.png' }).click()
  await see('this is a replay')
  assert.equal(await button('Erase').count(), 0)
})

test('a phone shows the list or one conversation', async () => {
  await page.setViewportSize({ width: 390, height: 780 })
  await open('Tom Becker')
  assert.equal(await region('Conversations').isVisible(), false)
  await page.getByLabel('Back to the list').click()
  await rows().first().waitFor()
  await page.setViewportSize({ width: 1280, height: 860 })
})

test('hostile names, messages, steps and files run nothing and load nothing', async () => {
  const usual = page
  page = await fleet.open({ bypassCSP: true }) // the page must be safe without its policy, too
  const requests = []
  page.on('request', (r) => /\/(graphql|assets\/icon-.*|seats\/support\/attachments\/.*)$/.test(r.url()) || requests.push(r.url()))
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9" onload="top.ran=1"><image href="${new URL('/loaded', page.url())}"/></svg>`
  const files = [...attach('<img src=x onerror=window.ran=1>\u202e.png', svg), ...attach('a.svg', svg), ...attach(`${'long'.repeat(50)}.html`, hostile)]
  write('email:<b>@example.org', hostile, { subject: hostile, text: hostile, quoted: hostile }, ...files)
  await rows().getByRole('link', { name: 'onerror' }).click()
  await page.getByText('Steps', { exact: true }).click()
  await step('End').waitFor()
  for (const summary of await page.locator('details:not([open]) > summary').elementHandles()) await summary.click()
  for (const text of ['"id": 9007199254740993', 'no parcel for <img']) await see(text)
  assert.equal(await page.locator('.file').count(), 3)
  await look('hostile')
  await button('Erase').click()
  await see('This would erase', page.getByRole('dialog'))
  assert.equal(await page.locator('main :is(script, img, iframe, style, svg, canvas:not([hidden]))').count(), 0)
  assert.doesNotMatch(await page.locator('body').textContent(), /[\u202a-\u202e\u2066-\u2069]/)
  assert.deepEqual([await page.evaluate(() => window.ran), requests], [undefined, []])
  await page.close()
  page = usual
})

test('a customer is erased after a dry run, and leaves the list and the search', async () => {
  write('email:mia@example.org', 'Mia Müller', { text: 'Thanks!' })
  await open('Mia Müller')
  await see('Enjoy your tea')
  const address = new URL(page.url()).hash
  await button('Erase').click()
  const dialog = page.getByRole('dialog')
  await see('This would erase, on support', dialog)
  await button('Erase for good').click() // without a reason
  await look('erase')
  assert.equal(await rows().filter({ hasText: 'Mia' }).count(), 1)
  await dialog.getByLabel('Reason').fill('request 7')
  await button('Erase for good').click()
  await dialog.getByRole('heading', { name: 'Erased' }).waitFor()
  await see('Receipt', dialog)
  await look('receipt')
  await button('Close').click()
  await rows().filter({ hasText: 'Mia' }).waitFor({ state: 'detached' })
  await rows().filter({ hasText: 'Tom' }).waitFor()
  assert.doesNotMatch(page.url(), /mia/)
  await page.getByLabel('Search conversations').fill('mia')
  await see('No conversation matches', region('Conversations'))
  await go(page, address)
  await see('Nothing is kept of this conversation')
})

test('a long list has pages, and a failing channel is named', async () => {
  for (let i = 0; i < 31; i++) fleet.tenure('send', 'report', '--id', `report-${i}`, ...(i === 30 ? ['--reply-to', 'callback:app', '--wait'] : []))
  await go(page, 'conversations?seat=report')
  await see(/report cannot post to its callback.*503/, page.getByRole('list', { name: 'Failing channels' }))
  await rows().first().getByText('Sending', { exact: true }).waitFor()
  await rows().first().getByRole('link').click()
  await see('Sending', page.locator('.whose'))
  await button('Older').click()
  await rows().nth(1).waitFor({ state: 'detached' })
  await rows().getByRole('link').click()
  await see('Steps')
  assert.match(page.url(), /mail=report-0$/)
  await look('channel')
})

test('a seat at its cap, and one that cannot start, say why', async () => {
  const company = JSON.parse(readFileSync(dir + '/company.yaml'))
  company.roles.find((r) => r.handle === 'support').budget = { turns: { day: 1 } }
  company.roles.push({ handle: 'dev', runner: { exec: ['no-such-program'] } })
  writeFileSync(dir + '/capped.yaml', JSON.stringify(company))
  fleet.tenure('company', 'apply', dir + '/capped.yaml', '--reason', 'a cap', '--yes')
  await go(page, 'home')
  await see(/dev could not be started: .*no-such-program/, region('Needs a person'))
  await see('waits for budget', region('Seats'))
  write('email:lea@example.org', 'Lea Roth', { text: 'Are you open on Saturday?' })
  await open('Lea Roth')
  await see(/It waits: the budget of support is exhausted/)
})

test('a list that cannot be read is not shown as empty', async () => {
  await page.route('**/graphql', (route) => (route.request().postData().includes('findConversations') ? route.abort() : route.continue()))
  await go(page, 'conversations?state=done')
  await see('This cannot be seen now', region('Conversations'))
  assert.equal(await page.getByText('No conversation').count(), 0)
})
