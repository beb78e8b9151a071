// Signing in, and a node that does not answer. These tests mostly wait, so they run beside the others.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { accessible, choose, go, patience, start } from './fleet.mjs'

let fleet

before(async () => { fleet = await start() }, { timeout: patience })
after(() => fleet?.stop())

test('an address signs in once', async () => {
  const once = fleet.address()
  for (const want of ['Live from', 'was used already']) {
    const page = await (await fleet.browser.newContext()).newPage()
    await page.goto(once)
    await page.getByText(want).waitFor({ timeout: patience })
    assert.ok(!page.url().includes(once.split('#')[1]), 'the code stays in the address')
    await page.close()
  }
})

test('an address signs in the tab that asked for it', async () => {
  const once = fleet.address()
  const page = await (await fleet.browser.newContext()).newPage()
  await page.goto(once.split('#')[0])
  await page.getByText('Sign in to Tenure').waitFor({ timeout: patience })
  await page.evaluate((to) => { location.href = to }, once)
  await page.getByText('Live from').waitFor({ timeout: patience })
  await page.close()
})

test('a page that could not sign in says so', async () => {
  const page = await (await fleet.browser.newContext()).newPage()
  await page.route('**/session', (route) => route.abort())
  await page.goto(fleet.address())
  await page.getByText('The node did not answer, so you are not signed in.').waitFor({ timeout: patience })
  await page.getByText('Sign in to Tenure').waitFor({ timeout: patience })
  await page.close()
})

test('bidirectional controls in the text of others are shown as escapes', async () => {
  const page = await (await fleet.browser.newContext()).newPage()
  await page.route('**/session', (route) => route.fulfill({ status: 401, json: { errors: [{ message: 'bad name \u202eabc' }] } }))
  await page.goto(fleet.address())
  await page.getByText('bad name \\u202eabc').waitFor({ timeout: patience })
  await page.close()
})

test('mail that cannot be seen is not taken for none', async () => {
  const page = await fleet.open()
  await page.route('**/graphql', async (route) => {
    const response = await route.fetch()
    await route.fulfill({ response, body: (await response.text()).replace(/"parked":\d+/g, '"parked":null') })
  })
  await page.reload()
  await page.getByText('Still looking for mail that was set aside.').waitFor()
  await choose(page, 'Inboxes')
  await page.getByText(/^Only 0 mailboxes could be searched/).waitFor()
  assert.equal(await page.getByText('No message is set aside').count(), 0)
  await page.unrouteAll({ behavior: 'ignoreErrors' }) // closing the page fails a fetch that is under way
  await page.close()
})

test('a connection that breaks turns the data old, and comes back', async () => {
  const page = await fleet.open({ bypassCSP: true })
  await page.context().setOffline(true)
  await page.getByText(/Not connected. This is from \d+ s ago/).waitFor()
  await page.locator('main.old').waitFor()
  await accessible(page, 'old data')
  await page.context().setOffline(false)
  await page.getByText('Live from').waitFor()
  await page.locator('main:not(.old)').waitFor()
  await page.close()
})

test('a page without a subscription lists the seats ever less often', async () => {
  const page = await fleet.open()
  await page.routeWebSocket(/graphql/, (ws) => ws.close())
  const listed = () => page.waitForRequest((r) => r.postData()?.includes('seats(first'))
  const began = Date.now() // before the first request, so that a slow machine can only lengthen the time
  await Promise.all([listed(), page.reload()])
  for (let i = 0; i < 4; i++) await listed() // after 0.5, 1, 2 and 4 s at least
  assert.ok(Date.now() - began > 5000, `five times within ${Date.now() - began} ms`)
  await page.close()
})

test('a question that failed is asked again until it is answered', async () => {
  const page = await fleet.open()
  await page.route('**/graphql', (route) => route.request().postData()?.includes('document }') ? route.abort() : route.continue())
  await choose(page, 'Company')
  await page.getByText('This cannot be seen now').waitFor()
  await page.unrouteAll()
  await page.getByText('Part of every agent').waitFor()
  await page.close()
})

test('a node that is too busy to answer is asked again on the same connection', async () => {
  const page = await fleet.open()
  await Promise.all([page.waitForEvent('websocket'), page.reload()])
  const begun = []
  page.on('websocket', (socket) => begun.push(socket.url()))
  await page.route('**/graphql', () => {}) // no answer ever comes
  await page.getByText(/Not connected. This is from \d+ s ago/).waitFor()
  await page.unrouteAll()
  await page.getByText('Live from').waitFor()
  assert.deepEqual(begun, [])
  await page.close()
})

test('a filter keeps what is being typed while the page is redrawn', async () => {
  const page = await fleet.open()
  await page.clock.install()
  await go(page, 'events')
  await page.reload()
  await page.getByLabel('Seat').fill('Wri')
  await page.clock.runFor(2000)
  await page.keyboard.type('ter\n')
  await page.waitForURL(/handle=writer$/)
  await page.close()
})
