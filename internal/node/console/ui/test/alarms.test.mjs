// From an alarm to the call that failed, on a real node. With SCREENSHOTS=DIR, pictures are saved there.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { text } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { accessible, go, reads, start, until } from './fleet.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-alarms-')
const sizes = { desktop: { viewport: { width: 1280, height: 860 } }, phone: { viewport: { width: 360, height: 680 }, hasTouch: true, isMobile: true } }
let status = 200
let fleet

function answerTo(last) {
  const [, tool, id] = (last.role === 'user' && JSON.stringify(last).match(/(booking|waive) (\d+)\?/)) || []
  if (!tool) return { content: 'Sorry, I cannot help with that now.' }
  return { tool_calls: [{ id: 'c1', type: 'function', function: { name: `velo__${tool}`, arguments: JSON.stringify({ id }) } }] }
}

/** outside is the model and the firm's API. */
const outside = createServer(async (req, res) => {
  const body = await text(req)
  if (req.url.startsWith('/api')) return res.writeHead(status).end('{"detail":"<b>no</b>"}')
  const message = { role: 'assistant', ...answerTo(JSON.parse(body).messages.at(-1)) }
  res.end(JSON.stringify({ choices: [{ message, finish_reason: message.tool_calls ? 'tool_calls' : 'stop' }], usage: { prompt_tokens: 9000, completion_tokens: 20 } }))
})

const write = (conversation, words) => fleet.tenure('send', 'support', '--data', JSON.stringify({ text: words }), '--conversation', conversation)
const bannerOf = (page) => page.getByRole('region', { name: 'Needs a person' })

async function check(page, name) {
  await accessible(page, name)
  assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${name} is wider than the screen`)
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/alarms-${name}.png` })
}

before(async () => {
  await once(outside.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${outside.address().port}`
  const args = 'args: {type: object, properties: {id: {type: string}}, required: [id]}'
  writeFileSync(`${dir}/company.yaml`, `company: {name: Velo}
providers: {main: {api: openai-chat, url: "${url}/v1"}}
servers:
  velo:
    url: "${url}/api"
    operations:
      booking: {method: GET, path: "/bookings/{id}", description: Looks up a booking., ${args}}
      waive: {method: POST, path: "/bookings/{id}/waive", description: Waives a fee., ${args}}
roles:
  - {handle: maren, kind: human}
  - handle: support
    runner: {model: {style: chat, prompt: Help., provider: main, name: big}}
    price: {input: 3, output: 15}
    memory: {scope: conversation}
    learning: {by: none}
    servers: [velo]
    approve: [velo__waive]
    supervisor: maren
`)
  fleet = await start('--company', `${dir}/company.yaml`)
  fleet.screen = 'home'
  status = 401
  for (const id of [150, 151, 152]) write(`guest-${id}`, `Until when is booking ${id}?`)
  await until(() => JSON.parse(fleet.tenure('call', 'ls', 'support', '--since', '1h', '-o', 'json')).calls.length === 3)
})

after(async () => {
  await fleet?.stop()
  outside.close()
  rmSync(dir, { recursive: true, force: true })
})

for (const [size, options] of Object.entries(sizes)) {
  test(`two clicks lead from the alarm to the failed call on a ${size}`, async () => {
    const page = await fleet.open(options)
    const alarm = bannerOf(page).getByRole('link', { name: 'support: 3 calls to velo failed: 401 Unauthorized' })
    await alarm.waitFor()
    await check(page, `home-${size}`)
    const week = page.getByRole('region', { name: 'Last seven days' })
    const sum = async () => (await week.getByRole('row', { name: /Failed calls/ }).getByRole('cell').allTextContents()).reduce((n, cell) => n + Number(cell), 0)
    await reads(sum, 3)
    await week.scrollIntoViewIfNeeded()
    await check(page, `week-${size}`)

    await alarm.click()
    const row = page.getByRole('link', { name: /booking 151.*Call failed/ })
    await row.waitFor()
    await check(page, `list-${size}`)
    await row.click()
    const error = page.getByRole('region', { name: 'Failed calls' }).getByText(/GET \/api\/bookings\/151: 401 Unauthorized.*<b>no<\/b>/s)
    const { y, height } = await error.boundingBox()
    assert.ok(y > 0 && y + height < options.viewport.height, 'the error shows without scrolling')
    await check(page, `call-${size}`)
    await page.close()
  })
}

test('Calls has the calls that only read, with their arguments', async () => {
  const page = await fleet.open(sizes.desktop)
  await go(page, 'seat?handle=support&part=calls')
  await page.getByRole('region', { name: 'Outside calls' }).getByText('id: 150').waitFor()
  await check(page, 'calls')
  await page.close()
})

test('a repair ends the alarm, but an approved call that failed stays until it is seen', async () => {
  const page = await fleet.open(sizes.phone)
  status = 200
  write('guest-153', 'Until when is booking 153?')
  await page.getByText('No alarms.').waitFor()

  status = 500
  write('guest-154', 'Can you waive 154?')
  await page.getByRole('button', { name: 'Approve', exact: true }).waitFor()
  fleet.tenure('job', 'approve', fleet.tenure('job', 'ls', '-o', 'json').match(/job-\w+/)[0], '--yes')
  await bannerOf(page).getByRole('link', { name: /not known whether the call of velo__waive/ }).click()
  await page.getByText(/500 Internal Server Error/).waitFor()
  await check(page, 'approved-phone')

  await page.getByRole('button', { name: 'Mark as seen' }).click()
  await bannerOf(page).waitFor({ state: 'detached' })
  await go(page, 'home')
  await page.getByText('No alarms.').waitFor()
})
