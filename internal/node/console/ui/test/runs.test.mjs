// A team whose coding agent works on issues: real nodes and sandboxes, a fake forge and a scripted model.
// With SCREENSHOTS=DIR, pictures are saved there.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { json } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { accessible, go, patience, reads, start } from './fleet.mjs'
import { startForge } from './forge.mjs'
import { hostile } from './hostile.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-runs-')
const prompt = 'Run the tests before you finish. Do not push or rebase.'
const question = 'Should old orders keep their prices, or be converted too?'
const waits = 'sleep 3000 # npm run test:integration -- --reporter=verbose --filter=checkout/payment-provider'
const evilTitle = 'Fix <img src=/loaded onerror="window.ran = 1"> in the \u202efooter'
const sizes = { desktop: { width: 1280, height: 860 }, phone: { width: 360, height: 680 } }
const say = (text) => ({ type: 'text', text })
const use = (name, input) => ({ type: 'tool_use', name, input })
const bash = (command) => use('Bash', { command })

/** scripts has the model's answers for each issue's title. It refuses any other. */
const scripts = {
  'Round the total to cents': [
    [say('I will add the rounding and a test.'), bash('echo "export const round = (n) => Math.round(100 * n) / 100" > round.js')],
    [say('The total is now rounded to cents, and the tests pass.')],
  ],
  'Retry a payment that has timed out': [
    [say('I will look at the payment code first.'), bash('seq -f "ok %g - checkout" 200'), use('Edit', { file_path: 'src/payment.js', old_string: 'once', new_string: 'thrice' })],
    [bash('echo "1 test failed: retries twice" >&2; exit 1')],
    [say('That is mended. Now the slow tests.'), bash(waits)],
  ],
  'Show prices in euros': [[bash(`echo "${question}" > "$JOB_QUESTION_FILE"`)], [say('I need an answer first.')]],
  [evilTitle]: [[say(hostile), bash(`cat <<'END'\n${hostile}\nEND`), use('<img src=/loaded>', { [hostile]: hostile })], [say(hostile)]],
}

const model = createServer(async (request, response) => {
  const { messages } = await json(request)
  const [, script] = Object.entries(scripts).find(([title]) => messages[0].content.includes(title.slice(0, 12))) ?? []
  const content = script?.[messages.length >> 1].map((block, i) => (block.name ? { ...block, id: `call_${messages.length}_${i}` } : block))
  response.writeHead(content ? 200 : 400, { 'Content-Type': 'application/json' }).end(JSON.stringify(content
    ? { id: `msg_${messages.length}`, type: 'message', role: 'assistant', model: 'scripted', content, stop_reason: content.at(-1).name ? 'tool_use' : 'end_turn', usage: { input_tokens: 20_000, output_tokens: 1000 } }
    : { type: 'error', error: { type: 'invalid_request_error', message: 'Your credit balance is too low.' } }))
})

let fleet, forge

before(async () => {
  forge = await startForge(dir)
  await once(model.listen(0, '127.0.0.1'), 'listening')
  mkdirSync(dir + '/secrets')
  for (const name of ['forge', 'model']) writeFileSync(`${dir}/secrets/${name}`, `the-secret-of-the-${name}`, { mode: 0o600 })
  writeFileSync(dir + '/company.yaml', JSON.stringify({
    company: { name: 'Acme' },
    providers: { anthropic: { key: 'model', url: `http://127.0.0.1:${model.address().port}` } },
    roles: [{
      handle: 'dev', title: 'Developer', runner: { sandbox: {}, prompt }, concurrency: 10, confine: 'bwrap', network: 'none', price: { input: 3, output: 15 },
      sandbox: { command: [process.execPath, '--input-type=module', '-e', readFileSync(new URL('coder.mjs', import.meta.url), 'utf8')], model_provider: 'anthropic' },
      repository: { url: forge.url, api: 'gitea', token: 'forge', label: 'agent', poll: '5s' },
    }],
  }))
  for (const title of [...Object.keys(scripts), 'Upgrade the database driver']) forge.open(title, 'Customers have asked for this.')
  fleet = await start('--company', dir + '/company.yaml', '--secrets-dir', dir + '/secrets')
  fleet.screen = 'home'
}, { timeout: patience })

after(async () => {
  await fleet?.stop()
  forge?.stop()
  model.close()
  rmSync(dir, { recursive: true, force: true })
})

const see = (within, text) => within.getByText(text).filter({ visible: true }).first().waitFor()
const region = (page, name) => page.getByRole('region', { name, exact: true })
const button = (within, name) => within.getByRole('button', { name, exact: true })
const issue = (page, number) => go(page, `conversations?handle=dev&conversation=team/shop%23${number}`)
const stepsOf = (page) => page.getByRole('list', { name: 'Steps of the run' })

async function open(t, size = 'desktop') {
  const page = await fleet.open({ viewport: sizes.desktop, bypassCSP: true }) // the page must be safe without its policy, too
  t.after(() => page.close())
  await page.setViewportSize(sizes[size])
  return page
}

async function looksRight(page, name) {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/runs-${name}.png` })
  const tooWide = await page.locator('html, main, .scroller, .rows, .conversation > *, .run').evaluateAll((all) => all.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.className))
  assert.deepEqual(tooWide, [], name)
  assert.doesNotMatch(await page.locator('main').innerText(), /"outcome"|"type"|log is empty|cannot be seen|Started a job/, name)
  await accessible(page, name)
}

async function inView(locator) {
  await locator.waitFor()
  await reads(() => locator.evaluate((e) => {
    const { x, y, width, height } = e.getBoundingClientRect()
    return e.contains(document.elementFromPoint(x + width / 2, y + height / 2))
  }), true)
}

test('Home has the question, the run and the failure, and nothing of a support desk', async (t) => {
  const page = await open(t)
  await see(page.locator('.questions'), question)
  await see(region(page, 'Latest turns'), '#1 Round the total to cents: ')
  await see(region(page, 'Runs'), '1 failed run')
  await reads(region(page, 'Runs').locator('li .link'), ['#2 Retry a payment that has timed out'])
  await page.reload() // the week is read rarely
  await reads(page.locator('.week tbody th'), ['Conversations', 'Pull requests', 'Failed runs', 'Cost'])
  await reads(async () => (await page.locator('.week tbody tr').allInnerTexts()).slice(1, 3).map((row) => row.match(/\d+/g).reduce((sum, n) => sum + Number(n), 0)), [1, 1])
  await reads(page.locator('.top nav > a'), ['Home', 'Conversations', 'Runs', 'Fleet', 'Usage'])
  assert.doesNotMatch(await page.locator('main').innerText(), /Run the tests before|No customer, approval/)

  await page.getByRole('link', { name: '1 failed run' }).click()
  await reads(page.locator('.rows b'), ['#5 Upgrade the database driver'])
  await see(page.locator('.top'), '1 waiting')
  await page.locator('.rows a').click()
  await page.locator('.job summary', { hasText: 'Steps' }).click()
  await see(stepsOf(page), 'The model’s answer failed')
  await looksRight(page, 'failed')
})

for (const size of Object.keys(sizes)) {
  test(`one click leads from Home to the running command, and one to the question: ${size}`, async (t) => {
    const page = await open(t, size)
    const toRun = region(page, 'Runs').getByRole('link', { name: '#2 Retry a payment' })
    for (const locator of [toRun, page.getByText(question).first()]) await inView(locator)
    await see(page, '1 failed run')
    await looksRight(page, `home-${size}`)

    await toRun.click()
    await inView(stepsOf(page).locator('summary', { hasText: 'running' }).getByText(`$ ${waits}`))
    await inView(button(page, 'Stop'))
    await reads(stepsOf(page).locator('.badge'), ['failed', 'running'])
    await reads(stepsOf(page).locator('code'), ['$ seq -f "ok %g - checkout" 200', 'Edit src/payment.js', '$ echo "1 test failed: retries twice" >&2; exit 1', `$ ${waits}`])
    assert.equal(await page.getByText(prompt).count() + await page.getByText('ok 7 - checkout').count(), 0)
    await looksRight(page, `running-${size}`)
    await page.getByText('$ seq').click()
    await see(page, 'ok 7 - checkout')
    await looksRight(page, `output-${size}`)

    await go(page, 'home')
    await page.getByRole('list', { name: 'Questions on issues' }).getByRole('link', { name: '#3 Show prices in euros' }).click()
    await inView(page.getByRole('log', { name: 'Messages' }).getByText(question).last())
    assert.equal(await region(page, 'Who answers').getByRole('link').getAttribute('href'), `${forge.url}/issues/3`)
    assert.equal(await page.locator('textarea').count(), 0)
    await reads(page.locator('.job > .line > .badge'), ['waits for an answer'])
    await looksRight(page, `question-${size}`)

    for (const screen of ['conversations', 'jobs']) {
      await go(page, screen)
      await see(page.locator(screen === 'jobs' ? '.entries' : '.rows'), '#1 Round the total to cents')
      await see(page, screen === 'jobs' ? 'waits for an answer' : /^The total is now rounded to cents/)
      await looksRight(page, `${screen}-${size}`)
    }
  })
}

test('an issue leads with its pull request, state and cost, also after a comment', async (t) => {
  const page = await open(t)
  await issue(page, 1)
  const heading = page.locator('.whose')
  for (const text of ['#1 Round the total to cents', 'Pull request #6', 'Done', '$0.15']) await see(heading, text)
  await see(page.locator('.job'), /\$0\.15 · 42,000 tokens · ran for/)
  await looksRight(page, 'done')

  forge.comment(1, 'Please round half up.')
  await see(page.getByRole('log', { name: 'Messages' }), 'Please round half up.')
  await see(heading, '$0.30')
  for (const place of [heading, page.locator('.rows')]) await see(place, '#1 Round the total to cents')

  assert.equal(await button(page, /Block|Erase|Take over/).count(), 0)
  await page.getByText('More actions').click()
  for (const name of ['Block', 'Erase']) await button(page, name).waitFor()
  await button(page, 'Take over').click()
  await see(page, 'The agent is silent')
  await region(page, 'Who answers').locator('textarea').waitFor()
  await looksRight(page, 'taken')
  await button(page, 'Give back').click()
  await see(page, 'To instruct the agent, comment on pull request #6')
})

test('what an agent or a stranger wrote stays text', async (t) => {
  const page = await open(t, 'phone')
  const loaded = []
  page.on('request', (r) => r.url().includes('loaded') && loaded.push(r.url()))
  await issue(page, 4)
  await see(page.locator('.whose'), '#4 Fix <img src=/loaded')
  await page.locator('.job summary', { hasText: 'Steps' }).click()
  await reads(() => stepsOf(page).locator('summary').count(), 2)
  for (const summary of await stepsOf(page).locator('summary').all()) await summary.click()
  await see(stepsOf(page).locator('pre'), '<script>window.ran = 1</script>')
  assert.equal(await stepsOf(page).locator('a, button, img, iframe, script, style, svg').count(), 0)
  assert.doesNotMatch(await page.locator('main').innerText(), /\u202e/)
  assert.deepEqual([await page.evaluate(() => window.ran), loaded], [undefined, []])
  await looksRight(page, 'hostile')
})

test('the seat shows its prompt, and the address of a feature that is off says how to turn it on', async (t) => {
  const page = await open(t)
  await go(page, 'seat?handle=dev')
  await see(region(page, 'Prompt'), prompt)
  await see(page.locator('.questions'), question)
  await looksRight(page, 'seat')
  await go(page, 'tasks')
  await see(page, 'estate: {}')
})

// The node's answers are replaced, because a real run of this length takes minutes, and losing a launch takes longer.
test('thousands of steps, of Codex and of two launches, stay readable', async (t) => {
  const page = await open(t)
  const step = (attempt, number, kind, more) => ({ attempt, number, kind, at: new Date().toISOString(), text: null, input: null, output: null, error: null, ...more })
  const answer = (attempt, number, tool, input) => step(attempt, number, 'answer', { input: [{ id: 'same', tool, input }] })
  const result = (attempt, number, output) => step(attempt, number, 'own_tool', { callId: 'same', tool: 'shell', output })
  const steps = [
    answer(2, 1, 'shell', { command: ['git', 'commit', '-m', 'Two words'] }), result(2, 2, JSON.stringify({ output: 'nothing to commit\n', metadata: { exit_code: 1 } })),
    answer(2, 3, 'shell', { command: ['bash', '-lc', 'go vet'] }), step(2, 4, 'gap', { text: 'the disk was full' }),
    answer(2, 5, 'shell', { command: ['no', { toString: 'word' }] }), result(2, 6, 'not the result of go vet'),
    answer(2, 7, 'exec_command', { cmd: 'go build' }), answer(2, 8, 'exec_command', { cmd: 'go test' }),
    { ...result(2, 9, 'built'), tool: 'exec_command', input: { cmd: 'go build' } },
    ...Array.from({ length: 3000 }, (_, i) => [answer(1, 2 * i + 1, 'exec_command', { cmd: `step ${i}` }), result(1, 2 * i + 2, 'ok')]).flat().slice(0, -1),
  ]
  await page.route('**/graphql', async (route) => {
    const { query, variables } = route.request().postDataJSON()
    if (query.includes('jobSteps')) {
      const [from, to] = [0, 500].map((n) => Math.min(steps.length, Number(variables.after) + n))
      return route.fulfill({ json: { data: { jobSteps: { steps: steps.slice(from, to), cursor: String(to), more: to < steps.length, ended: false, unrecorded: null } } } })
    }
    if (!query.includes(' job(id')) return route.continue()
    const got = await (await route.fetch()).json()
    Object.assign(got.data.job, { launch: 2, retries: 1, checkpoint: { savedAt: null, skipped: 'the newest work is not saved: it has a secret', continuedFrom: new Date().toISOString() } })
    return route.fulfill({ json: got })
  })
  await issue(page, 2)
  await reads(stepsOf(page).locator('summary:has(.badge) > :not(time)'), ['$ step 2999', 'no result', '$ go vet', 'no result', '$ go test', 'running'])
  for (const text of ['Launch 2: the command started again, after a launch was lost', "$ git commit -m 'Two words'", 'nothing to commit Exit code 1', 'A gap in the steps: the disk was full', 'It continued from the work that was saved', 'it has a secret']) await see(page, text)
  assert.equal(await stepsOf(page).locator('> li').count(), 21)
  await looksRight(page, 'long')
  await button(page, /Show earlier steps/).click()
  await see(page, '$ step 2700')
  await page.unrouteAll({ behavior: 'wait' })
})

test('Stop ends the run, whose last command then has no result', async (t) => {
  const page = await open(t)
  await issue(page, 2)
  await see(stepsOf(page), 'running')
  await button(page, 'Stop').click()
  await see(page.getByRole('dialog'), 'This would')
  await button(page.getByRole('dialog'), 'Stop').click()
  await see(page.locator('.whose'), 'Stopped')
  await reads(stepsOf(page).locator('.badge'), ['failed', 'no result'])
  await looksRight(page, 'stopped')
})
