// The console's screens about work, over the recorded history of the shop.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { test } from 'node:test'
import { browse, choose, firstMatch, patience, tenure } from './fleet.mjs'

const history = new URL('../../../../../testdata/histories/shop.jsonl', import.meta.url).pathname

test('a replay shows the work, and no screen is refused', { timeout: 3 * patience }, async (t) => {
  const replay = spawn(tenure, ['replay', history], { stdio: ['ignore', 'pipe', 'ignore'] })
  t.after(() => replay.kill())
  const browser = await browse()
  t.after(() => browser.close())
  const page = await browser.newPage()
  page.setDefaultTimeout(patience)
  await page.goto(await firstMatch(replay.stdout, /(http\S+)\n/))
  await page.getByText('A replay of the history until').waitFor()
  const refused = []
  await page.route('**/graphql', async (route) => {
    const response = await route.fetch()
    refused.push(...((await response.json()).errors ?? []).map((e) => `${e.path}: ${e.message}`))
    await route.fulfill({ response })
  })
  for (const [name, shows] of Object.entries({
    Home: '2 of 2 turns', Conversations: 'Order F-66 arrived broken.', Jobs: 'May I drop the old cart?', Tasks: 'Order more paper', Pages: 'style/posters.md', Usage: 'printer',
  })) {
    await (name === 'Usage' ? choose(page, name) : page.getByRole('navigation', { name: 'Screens' }).getByRole('link', { name }).click())
    await page.getByRole('heading', { name, level: 1 }).waitFor({ state: 'attached' })
    await page.getByRole('main').getByText(shows).filter({ visible: true }).first().waitFor()
  }
  await page.unrouteAll({ behavior: 'ignoreErrors' })
  assert.deepEqual(refused.filter((error) => !error.startsWith('jobLog')), []) // a sandbox still ran
})
