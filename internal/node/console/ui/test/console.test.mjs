// Drives the console with a browser against three real nodes. `make ci-full ONLY=web` runs it.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { after, before, test } from 'node:test'
import { accessible, choose, go, patience, start } from './fleet.mjs'

let fleet

before(async () => {
  fleet = await start('--nodes', '3')
  await balanced(5)
}, { timeout: 2 * patience })
after(() => fleet?.stop())

const column = (page, node) => page.getByRole('region', { name: new RegExp(`^${node}:`) })

/** balanced waits until that many seats run, at most two on a node, so that none moves during the next test. */
async function balanced(seats) {
  const page = await fleet.open()
  await page.waitForFunction((total) => {
    const held = [...document.querySelectorAll('section[aria-label^="node-"]')].map((node) => node.querySelectorAll('li.held:not(:has(small))').length)
    return held.every((n) => n <= 2) && held.reduce((sum, n) => sum + n, 0) === total
  }, seats)
  await page.close()
}

// Only the rows on screen are drawn, and a burst of handoffs would push out those that a test waits for.
const pauses = 'events?type=seat-paused,seat-resumed'

/** act presses a button, sees what it would do, gives a reason and does it. */
async function act(page, button, title, would) {
  await page.getByRole('button', { name: button, exact: true }).first().click()
  const dialog = page.getByRole('dialog', { name: title })
  await dialog.getByText(would).waitFor()
  await dialog.getByLabel('Reason').fill('the brief changes')
  await dialog.getByRole('button', { name: title.split(' ')[0] }).click()
  await dialog.waitFor({ state: 'detached' })
}

test('events that come while the connection is broken are shown afterwards, each once', async () => {
  const rows = (page) => page.getByRole('region', { name: 'Events' }).getByRole('listitem')
  const paused = (page, n) => rows(page).filter({ hasText: `the ${n}. time` }).first().waitFor()
  const page = await fleet.open()
  await go(page, pauses)
  await page.getByText('There is no such event.').waitFor()
  fleet.tenure('seat', 'pause', 'writer', '--reason', 'the 1. time')
  await paused(page, 1)
  await page.context().setOffline(true)
  fleet.tenure('seat', 'resume', 'writer', '--reason', 'the 2. time')
  fleet.tenure('seat', 'pause', 'writer', '--reason', 'the 3. time')
  await page.context().setOffline(false)
  fleet.tenure('seat', 'resume', 'writer', '--reason', 'the 4. time')
  await paused(page, 4)
  const anew = await fleet.open()
  await go(anew, pauses)
  await paused(anew, 4)
  assert.equal(await rows(page).count(), 4)
  assert.deepEqual(await rows(page).allInnerTexts(), await rows(anew).allInnerTexts())
  await page.close()
  await anew.close()
})

/** look brings a page to the background, or back. */
const look = (page, hidden) => page.evaluate((hidden) => {
  Object.defineProperty(document, 'hidden', { value: hidden, configurable: true })
  document.dispatchEvent(new Event('visibilitychange'))
}, hidden)

/** heldBack holds back the answers to a question with those words until release is called. */
async function heldBack(page, words) {
  const [asks, answers] = [(r) => r.postData()?.includes(words), (r) => asks(r.request())]
  let letGo
  const released = new Promise((done) => { letGo = done })
  await page.route('**/graphql', async (route) => {
    if (asks(route.request())) await released
    await route.continue()
  })
  return {
    asked: page.waitForRequest(asks),
    release: () => Promise.all([page.waitForResponse(answers).then((r) => r.finished()), letGo()]),
  }
}

test('a page that is hidden while it loads follows nothing', async () => {
  const page = await fleet.open()
  const seats = await heldBack(page, 'seats(first')
  await Promise.all([seats.asked, page.reload()])
  let sockets = 0
  page.on('websocket', () => sockets++)
  await look(page, true)
  await seats.release()
  await look(page, false)
  await page.getByText('Live from').waitFor()
  fleet.tenure('seat', 'pause', 'writer', '--reason', 'an event')
  await page.getByText('writer paused').waitFor()
  assert.equal(sockets, 1)
  fleet.tenure('seat', 'resume', 'writer', '--reason', 'another event')
  await page.close()
})

test('events that have left the screen are not followed', async () => {
  const page = await fleet.open()
  const events = await heldBack(page, 'asOf { cursor } edges')
  let sockets = 0
  page.on('websocket', () => sockets++)
  await choose(page, 'Events')
  await events.asked
  await choose(page, 'Fleet')
  await column(page, 'node-1').waitFor()
  await events.release()
  await go(page, pauses)
  await page.getByRole('region', { name: 'Events' }).getByRole('listitem').first().waitFor()
  fleet.tenure('seat', 'pause', 'writer', '--reason', 'it is looked at again')
  await page.getByText('it is looked at again').first().waitFor()
  assert.equal(sockets, 1)
  fleet.tenure('seat', 'resume', 'writer', '--reason', 'another event')
  await page.close()
})

test('a page in the background asks for nothing', async () => {
  const page = await fleet.open()
  const [live] = await Promise.all([page.waitForEvent('websocket'), page.reload()])
  await Promise.all([live.waitForEvent('close'), look(page, true)])
  const asked = []
  page.on('request', (r) => asked.push(r.url()))
  fleet.tenure('seat', 'pause', 'writer', '--reason', 'nobody looks')
  fleet.tenure('send', 'reviewer', '--data', '{"text":"a poster"}', '--wait')
  assert.deepEqual(asked, [])
  await look(page, false)
  await page.getByText('writer paused').waitFor()
  fleet.tenure('seat', 'resume', 'writer', '--reason', 'somebody looks')
  await page.close()
})

test('a seat is paused with a reason, and resumed', async () => {
  const page = await fleet.open()
  await page.getByRole('link', { name: 'writer', exact: true }).click()
  await act(page, 'Pause', 'Pause writer', /^This would .*\.$/)
  await page.getByText('Paused by local').waitFor()
  await act(page, 'Resume', 'Resume writer', /^This would .*\.$/)
  await page.getByText('Paused by local').waitFor({ state: 'detached' })
  await page.close()
})

test('an act that is under way cannot be cancelled, and shows its outcome', async () => {
  const page = await fleet.open()
  await page.evaluate(() => { location.hash = 'seat?handle=writer' })
  await page.getByRole('button', { name: 'Pause' }).click()
  const dialog = page.getByRole('dialog', { name: 'Pause writer' })
  await dialog.getByText('This would').waitFor()
  let answer
  const asked = new Promise((done) => { answer = done })
  await page.route('**/graphql', async (route) => {
    if (!route.request().postData()?.includes('dryRun: false')) return route.continue()
    await asked
    await route.fulfill({ json: { data: { done: { __typename: 'Refused', message: 'another pause came first' } } } })
  })
  await dialog.getByLabel('Reason').fill('the brief changes')
  await dialog.getByRole('button', { name: 'Pause' }).click()
  await dialog.getByRole('button', { name: 'Cancel', disabled: true }).waitFor()
  for (let i = 0; i < 3; i++) await page.keyboard.press('Escape')
  answer()
  await dialog.getByText('another pause came first').waitFor()
  await dialog.getByRole('button', { name: 'Cancel' }).click()
  await dialog.waitFor({ state: 'detached' })
  await page.close()
})

test('a node is drained with a reason, and followed until it is empty', async () => {
  const page = await fleet.open()
  await column(page, 'node-1').getByRole('listitem').first().waitFor()
  const seat = await column(page, 'node-1').getByRole('listitem').getByRole('link').first().getAttribute('href')
  await act(page, 'Drain node-1', 'Drain node-1', /^This would cordon node-1 and give up \d seats?\.$/)
  await column(page, 'node-1').getByText(/^Drained: (\d) of \1 seats? handed over/).waitFor()
  assert.equal(await column(page, 'node-1').getByRole('listitem').count(), 0)
  await page.evaluate((to) => { location.hash = to }, seat + '&part=ownership')
  await page.getByText(/^It moved from node-1 to node-[23] at .* because node-1 was drained/).waitFor()
  await choose(page, 'Fleet')
  await act(page, 'Uncordon node-1', 'Uncordon node-1', /^This would .*\.$/)
  await page.close()
  await balanced(5)
})

test('a timeline that is opened again names the holder of now', async () => {
  const page = await fleet.open()
  const lane = page.locator('[data-lane=writer]')
  await choose(page, 'Timeline')
  await lane.getByRole('img', { name: /in force/ }).waitFor()
  const before = await lane.locator('.chip').innerText()
  await choose(page, 'Fleet')
  await act(page, `Drain ${before}`, `Drain ${before}`, /^This would/)
  await column(page, before).getByText(/^Drained/).waitFor()
  await choose(page, 'Timeline')
  await lane.getByRole('img', { name: new RegExp(`^(?!${before}).*in force`) }).waitFor()
  await choose(page, 'Fleet')
  await act(page, `Uncordon ${before}`, `Uncordon ${before}`, /^This would/)
  await page.close()
  await balanced(5)
})

test('tenures that were missed are read before they are judged', async () => {
  const page = await fleet.open()
  let newest = 5
  let busy = false
  const began = Date.now() - 60_000
  const tenure = (epoch) => ({
    node: {
      handle: 'writer', epoch: String(epoch), owner: 'node-1:a', nodeId: 'node-1', claimedAt: new Date(began + 1000 * epoch), claimedPosition: String(10 * epoch),
      ...(epoch < newest ? { endedAt: new Date(began + 1000 * epoch + 500), endedPosition: String(10 * epoch + 5), end: 'RELEASED' } : { endedAt: null, endedPosition: null, end: null }), reason: null,
    },
  })
  await page.route('**/graphql', (route) => {
    const lanes = [...route.request().postData().matchAll(/(s\d+): seat\(handle: \\"[^"]*"\) { tenures\(first: 20, after: (?:null|\\"(\d+)\\")/g)]
    if (!lanes.length) return route.continue()
    if (busy) return route.fulfill({ json: { errors: [{ message: 'too much to do' }] } })
    const data = lanes.map(([, name, after = newest + 1]) => {
      const last = Math.max(1, after - 20)
      return [name, { tenures: { edges: Array.from({ length: after - last }, (_, i) => tenure(after - 1 - i)), pageInfo: { hasNextPage: last > 1, endCursor: String(last) } } }]
    })
    return route.fulfill({ json: { data: Object.fromEntries(data) } })
  })
  await page.evaluate(() => { location.hash = 'timeline?find=writer' })
  await page.getByText('5 tenures checked. No seat had two holders.').waitFor()
  newest = 30
  busy = true
  fleet.tenure('seat', 'pause', 'writer', '--reason', 'an event')
  await page.getByText('This is old, and the newest cannot be seen now: too much to do').waitFor()
  busy = false
  const said = []
  await page.exposeFunction('say', (text) => said.push(text))
  await page.evaluate(() => new MutationObserver(() => window.say(document.querySelector('.timeline footer').innerText)).observe(document.querySelector('.timeline footer'), { subtree: true, childList: true, characterData: true }))
  await page.getByText('30 tenures checked. No seat had two holders.').waitFor()
  assert.deepEqual(said.filter((text) => text.includes('tenure audit')), [])
  fleet.tenure('seat', 'resume', 'writer', '--reason', 'another event')
  await page.close()
})

test('a message is sent, and watched until its turn is done', async () => {
  const page = await fleet.open()
  await choose(page, 'Inboxes')
  await page.getByLabel('To', { exact: true }).fill('writer')
  await page.getByLabel('Message').fill('a poster for the summer fair')
  await page.getByRole('button', { name: 'Send' }).click()
  const watch = page.getByRole('region', { name: 'What comes of the message' })
  await watch.getByText('A POSTER FOR THE SUMMER FAIR').waitFor()
  assert.equal(await watch.locator('li.reached').count(), 4)
  await page.close()
})

test('a message whose answer was lost keeps its id until it is changed', async () => {
  const page = await fleet.open()
  await choose(page, 'Inboxes')
  const ids = []
  await page.route('**/graphql', (route) => {
    const { query, variables } = route.request().postDataJSON()
    if (!query.includes('sendMessage')) return route.continue()
    ids.push(variables.id)
    return ids.length > 2 ? route.continue() : route.abort()
  })
  await page.getByLabel('To', { exact: true }).fill('writer')
  for (const text of ['a poster in red', 'a poster in red', 'a poster in blue']) {
    await page.getByLabel('Message').fill(text)
    await Promise.all([page.waitForRequest((r) => r.postData()?.includes('sendMessage')), page.getByRole('button', { name: 'Send' }).click()])
  }
  await page.getByText('A POSTER IN BLUE').waitFor()
  assert.equal(ids[0], ids[1])
  assert.notEqual(ids[1], ids[2])
  await page.close()
})

test('mail that was set aside is dropped', async () => {
  fleet.tenure('send', 'support', '--type', 'memo', '--data', '{"text":"no turn runs on it"}')
  const page = await fleet.open()
  await page.getByRole('region', { name: 'Needs a person' }).getByRole('link', { name: 'support' }).click()
  await page.getByText('What it says').click()
  await page.getByText('no turn runs on it').waitFor()
  await act(page, /^Drop message/, 'Drop message', /^This would .*\.$/)
  await page.getByText('No message to support is set aside.').waitFor()
  await page.getByText('Also what was replayed or dropped').click()
  await page.getByText(/^Dropped by local/).waitFor()
  await page.close()
})

test('a question that waits for an answer is shown', async () => {
  fleet.tenure('seat', 'pause', 'reviewer', '--reason', 'a holiday')
  fleet.tenure('send', 'reviewer', '--type', 'a2a_request', '--data', '{"question":"Is the poster too dark?"}')
  const page = await (await fleet.browser.newContext()).newPage()
  page.setDefaultTimeout(patience)
  await page.clock.setSystemTime(Date.now() + 120_000) // a new question does not need a person yet
  await page.goto(fleet.address())
  const needs = page.getByRole('region', { name: 'Needs a person' })
  await needs.getByText(/^reviewer has not answered a question for/).waitFor({ timeout: patience })
  fleet.tenure('seat', 'resume', 'reviewer', '--reason', 'it is over')
  fleet.tenure('send', 'reviewer', '--data', '{"text":"and the next one"}', '--wait') // its turn comes after the question's
  await page.reload() // a busy page looks for questions rarely
  await page.getByText('No alarms').waitFor({ timeout: patience }).catch(async () => assert.fail(await page.locator('body').innerText()))
  await page.close()
})

test('the seats of a killed node are seen moving', async () => {
  await balanced(5)
  const page = await fleet.open()
  const seats = column(page, 'node-2').getByRole('listitem')
  const seat = (await seats.first().innerText()).trim()
  process.kill(Number(readFileSync(`${fleet.dir}/node-2/pid`, 'utf8')), 'SIGKILL')
  await page.getByRole('region', { name: 'Needs a person' }).getByText('node-2').waitFor()
  await page.getByRole('region', { name: /^node-[13]:/ }).getByText(seat, { exact: true }).waitFor()

  await choose(page, 'Timeline')
  await page.getByLabel('Show only this seat or node').fill(seat)
  const lapsed = page.getByRole('img', { name: /^node-2, .*lapsed/ })
  await lapsed.hover()
  await page.getByText(new RegExp(`${seat} (was held|had been claimed) by node-2 in epoch \\d+, by the claim at position \\d+.*It lapsed`)).waitFor()

  await lapsed.click()
  await page.getByRole('link', { name: 'The fleet then' }).click()
  await page.getByText('As it was on').waitFor()
  await column(page, 'node-2').getByText(seat).waitFor()
  await page.getByRole('button', { name: 'Back to now' }).click()
  await column(page, 'node-2').getByText('dead or cut off').waitFor()
  assert.match(await column(page, 'node-2').getAttribute('class'), /\bdown\b/)
  await accessible(page, 'a dead node')
  await page.close()
})

let reading // opens a page of node-2 with a token that may only read

test('a token that may only read signs in to a node that came back', async () => {
  const [tokens, reader] = [`${fleet.dir}/tokens`, `${fleet.dir}/reader`]
  const secret = randomBytes(24).toString('base64')
  writeFileSync(tokens, `reader:${secret} read\n`, { mode: 0o600 })
  writeFileSync(reader, secret, { mode: 0o600 })
  const node = await fleet.bringBack('node-2', tokens)
  reading = () => fleet.open({}, fleet.tenure('open', '--addr', node, '--token-file', reader))
  const page = await reading()
  await column(page, 'node-2').waitFor()
  assert.equal(await page.locator('main').getByRole('button').count(), 0)
  await page.close()
})

test('a node that cannot see the log does not say that all is well', async () => {
  const page = await reading()
  await page.getByText(/\d seats run on 3 nodes/).waitFor()
  for (const node of ['node-1', 'node-3']) process.kill(Number(readFileSync(`${fleet.dir}/${node}/pid`, 'utf8')), 'SIGKILL')
  await page.getByText(/^node-2 cannot see the log. This is from \d+ s ago, or older/).waitFor()
  assert.equal(await page.locator('main.old').count(), 1)
  await column(page, 'node-1').getByText('not known').first().waitFor()
  await column(page, 'node-1').locator('.cell.unknown').first().waitFor()
  assert.equal(await page.getByText(/No alarms|\d seats? runs? on/).count(), 0)
  await page.close()
})
