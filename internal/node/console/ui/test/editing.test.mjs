// Changing tasks and the company, under the console's own content security policy. With SCREENSHOTS=DIR, pictures are saved there.
import assert from 'node:assert/strict'
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { after, afterEach, before, test } from 'node:test'
import { accessible, browse, firstMatch, go, patience, tenure, terminate } from './fleet.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-editing-')
const rights = { ada: 'admin', bob: 'operate', eve: 'read' }
const company = `# The shop.
company:
  name: Northwind
estate: {}
roles:
  - handle: support
    title: "Customer support"
    runner: {echo: {}}
  - handle: stock
    runner: {echo: {}}
`
const phone = { viewport: { width: 390, height: 780 }, isMobile: true, hasTouch: true }
const hostile = `<img src=/pwned onerror=pwned=1><script>pwned=1</script>![a](/pwned)[b](javascript:pwned=1)`
let node, addr, browser
const faults = []

const as = (name, ...args) => execFileSync(tenure, ['--addr', addr, '--token-file', `${dir}/${name}`, ...args], { timeout: patience }).toString().trim()
const json = (...args) => JSON.parse(as('ada', ...args, '-o', 'json'))
const addTask = (...args) => json('task', 'add', ...args).task.id
const shown = (id) => json('task', 'show', id).task
const titled = (title) => json('task', 'ls').tasks.filter((t) => t.title.startsWith(title))

function apply(text) {
  writeFileSync(`${dir}/next.yaml`, text)
  as('ada', 'company', 'apply', `${dir}/next.yaml`, '--reason', 'from the command line')
}

async function open(name, screen, options) {
  const page = await (await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options })).newPage()
  page.setDefaultTimeout(patience)
  page.on('pageerror', (e) => faults.push(e.message))
  page.on('console', (m) => /Content.Security.Policy/i.test(m.text()) && faults.push(m.text()))
  page.on('request', (r) => (new URL(r.url()).origin !== new URL(page.url() === 'about:blank' ? r.url() : page.url()).origin || r.url().includes('pwned')) && faults.push(r.url()))
  page.on('dialog', (d) => (d.type() === 'beforeunload' || page.confirms ? d.accept() : d.dismiss()))
  await page.goto(as(name, 'open'))
  await page.getByText('Live from').waitFor()
  await go(page, screen)
  return page
}

const button = (page, name) => page.getByRole('button', { name, exact: true })
const see = (page, text) => page.getByText(text).filter({ visible: true }).first().waitFor()
const field = (page, name) => page.getByRole('dialog').getByLabel(name)
const card = (page, column, title) => page.getByRole('region', { name: column, exact: true }).getByRole('link', { name: title })
const editor = (page) => page.getByRole('textbox', { name: 'Document' })

async function save(page, name = 'Save') {
  await button(page, name).click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
}

async function append(page, text) {
  await editor(page).press('Control+End')
  await page.keyboard.insertText(text)
}

/** loseAnswer lets the next such mutation reach the node, and drops its answer. */
async function loseAnswer(page, mutation) {
  let lost = false
  await page.route('**/graphql', async (route) => {
    if (lost || !route.request().postData()?.includes(mutation)) return route.fallback()
    lost = true
    await route.fetch()
    await route.abort()
  })
}

before(async () => {
  for (const name of Object.keys(rights)) writeFileSync(`${dir}/${name}`, name.repeat(8), { mode: 0o600 })
  writeFileSync(`${dir}/tokens`, Object.entries(rights).map(([name, role]) => `${name}:${name.repeat(8)} ${role}\n`).join(''), { mode: 0o600 })
  writeFileSync(`${dir}/company.yaml`, company)
  const flags = ['--company', `${dir}/company.yaml`, '--data-dir', `${dir}/data`, '--api-listen', '127.0.0.1:0', '--api-tokens', `${dir}/tokens`]
  node = spawn(tenure, ['run', ...flags], { stdio: ['ignore', 'ignore', 'pipe'] })
  addr = await firstMatch(node.stderr, /msg=node_started.* api=(\S+)\s/)
  browser = await browse()
}, { timeout: patience })

afterEach(async () => {
  for (const context of browser.contexts()) await context.close()
  assert.deepEqual(faults.splice(0), [])
})

after(async () => {
  await browser?.close()
  if (node) await terminate(node)
  rmSync(dir, { recursive: true, force: true, maxRetries: 5 })
})

test('a task is added, assigned, moved and commented on with the keyboard alone', async () => {
  const page = await open('bob', 'tasks')
  const keys = async (...names) => { for (const name of names) await page.keyboard.press(name) }
  const inDialog = (control) => page.locator(`dialog ${control}:focus`).waitFor()
  await button(page, 'New task').press('Enter')
  await inDialog('input')
  await page.keyboard.type('Order teapots')
  await keys('Tab')
  await page.keyboard.type('Two dozen, **blue**.')
  await keys('Tab', 'Tab', 'ArrowUp', 'Tab')
  await page.keyboard.type('#Spring, buying')
  await keys('Enter')
  await card(page, 'Open', 'Order teapots').waitFor()
  await button(page, 'Assign Order teapots').press('Enter')
  await inDialog('input')
  await page.keyboard.type(' @Stock')
  await keys('Enter')
  await page.getByRole('region', { name: 'Open' }).getByRole('link', { name: 'stock' }).waitFor()
  await button(page, 'Move Order teapots').press('Enter')
  await inDialog('input')
  await keys('Space', 'Enter')
  await card(page, 'Doing', 'Order teapots').waitFor()
  await page.locator('[role=status]:focus', { hasText: 'Order teapots is doing' }).waitFor()
  await keys('Tab', 'Enter')
  await page.getByLabel('Comment').fill('Ask for a discount.')
  await keys('Control+Enter')
  await page.locator('.message', { hasText: /bob.*Ask for a discount/ }).waitFor()
  const { state, owner, priority, labels, text } = shown(titled('Order teapots')[0].id)
  assert.deepEqual({ state, owner, priority, labels, text }, { state: 'doing', owner: 'stock', priority: 1, labels: ['spring', 'buying'], text: 'Two dozen, **blue**.' })
})

test('a double click, a retry and a reload add a task or a comment once', async () => {
  const page = await open('bob', 'tasks')
  await button(page, 'New task').click()
  await field(page, 'Title').fill('Clicked twice')
  await button(page, 'Add').evaluate((add) => { add.click(); add.click() })
  await card(page, 'Open', 'Clicked twice').waitFor()
  assert.equal(titled('Clicked twice').length, 1)

  await loseAnswer(page, 'addTask')
  await button(page, 'New task').click()
  await field(page, 'Title').fill('Lost answer')
  await field(page, 'Owner').fill('support')
  await button(page, 'Add').click()
  await see(page, 'This may not have been saved')
  await page.reload()
  await button(page, 'New task').click()
  await field(page, 'Title').fill(await field(page, 'Title').inputValue() + ', corrected')
  await save(page, 'Add')
  const [task, ...more] = titled('Lost answer')
  assert.deepEqual([task.title, task.owner, more], ['Lost answer, corrected', 'support', []])

  await go(page, `tasks?id=${task.id}`)
  await loseAnswer(page, 'updateTask')
  const comments = (n) => page.waitForFunction((n) => document.querySelectorAll('.message').length >= n && !document.querySelector('textarea').value, n)
  await page.getByLabel('Comment').fill('Once')
  await button(page, 'Comment').click()
  await see(page, 'This may not have been saved')
  await button(page, 'Comment').click()
  await comments(1)
  assert.equal(shown(task.id).notes.length, 1)
  await page.getByLabel('Comment').fill('Once')
  await button(page, 'Comment').dblclick()
  await comments(2)
  assert.equal(shown(task.id).notes.length, 2, 'the same words can be said again')
})

test('a refused task says why, and keeps what was typed', async () => {
  const page = await open('bob', 'tasks')
  await button(page, 'New task').click()
  await field(page, 'Title').fill('For nobody')
  await field(page, 'Owner').fill('stok')
  await button(page, 'Add').click()
  await see(page, 'Not saved: the company has no seat "stok"')
  await page.keyboard.press('Escape') // and the question is answered with no
  await field(page, 'Owner').fill('')
  await save(page, 'Add')
  assert.deepEqual(titled('For nobody').map((t) => t.owner), [null])
})

test('concurrent edits of a task lose nothing', async () => {
  const id = addTask('Shared', '--text', 'first')
  const page = await open('bob', `tasks?id=${id}`)
  const stored = (...names) => { const task = shown(id); return names.map((name) => task[name]) }
  await button(page, 'Edit Shared').click()
  await field(page, 'Description').fill('second')
  as('ada', 'task', 'update', id, '--priority', '0', '--note', 'meanwhile')
  await save(page)
  assert.deepEqual(stored('text', 'priority'), ['second', 0])
  await page.locator('.card', { hasText: 'second' }).waitFor()

  await button(page, 'Edit Shared').click()
  await field(page, 'Description').fill('mine')
  as('ada', 'task', 'update', id, '--text', 'theirs', '--version', String(stored('version')[0]))
  await page.locator('.card', { hasText: 'theirs' }).waitFor() // the page behind the form knows, but the person does not
  await button(page, 'Save').click()
  await page.getByRole('alert').filter({ hasText: /last by ada.*text: theirs/s }).waitFor()
  assert.deepEqual(stored('text'), ['theirs'])
  await save(page)
  assert.deepEqual(stored('text'), ['mine'])

  await button(page, 'Move Shared').click()
  await field(page, 'Dropped').check()
  as('ada', 'task', 'claim', id, '--as', 'stock')
  await button(page, 'Save').click()
  await page.getByRole('alert').filter({ hasText: 'owner: stock' }).waitFor()
  assert.deepEqual(stored('state'), ['doing'])
  await save(page)
  await button(page, 'Move Shared').waitFor({ state: 'detached' })
  assert.deepEqual(stored('state'), ['dropped'])
})

test('only those who may change something are offered it', async () => {
  const id = addTask('Look only')
  const reader = await open('eve', 'tasks')
  await card(reader, 'Open', 'Look only').waitFor()
  assert.equal(await reader.locator('main button').count(), 0)
  await go(reader, `tasks?id=${id}`)
  await reader.getByRole('heading', { name: 'Look only' }).waitFor()
  assert.equal(await reader.locator('main :is(button, textarea)').count(), 0)
  const operator = await open('bob', 'company')
  await see(operator, 'name: Northwind')
  assert.equal(await button(operator, 'Edit').count(), 0)
})

test('the editor is loaded on demand, and marks in place what validate reports', async () => {
  const page = await open('ada', 'company')
  const loaded = () => page.evaluate(() => performance.getEntriesByType('resource').some((r) => r.name.includes('code-view')))
  await button(page, 'Edit').waitFor()
  assert.equal(await loaded(), false)
  await button(page, 'Edit').click()
  await see(page, 'No problems, no warnings.')
  const added = '  - {title: 🫖 Tea, handle: Editor, runner: {exec: [~/agent]}}\n'
  await append(page, added)
  await see(page, '1 problem, 1 warning.')
  assert.equal(await loaded(), true)
  assert.deepEqual(await page.locator('.cm-lintRange-error').allInnerTexts(), ['Editor'])
  assert.deepEqual(await page.locator('.cm-lintRange-warning').allInnerTexts(), ['~/agent'])
  assert.equal(await page.locator('.cm-lineNumbers .cm-gutterElement').last().innerText(), '12')
  const { problems, warnings } = JSON.parse(spawnSync(tenure, ['company', 'validate', '-', '-o', 'json'], { input: company + added }).stdout)
  assert.deepEqual(await page.locator('.findings span').allInnerTexts(), [...problems, ...warnings].map((p) => `${p.path}: ${p.message}; ${p.fix}`))

  await button(page, 'Show what it would do').click()
  await see(page, 'so it cannot be applied')
  await button(page, 'Edit again').click()
  await button(page, 'Line 11').first().click()
  await page.keyboard.press('Delete')
  await page.keyboard.type('e')
  await see(page, 'No problems, 1 warning.')
  await page.keyboard.press('Tab')
  assert.equal(await page.locator('.code:focus-within').count(), 0, 'Tab leaves the editor')
  await button(page, 'Show what it would do').click()
  await see(page, 'These seats come: editor.')
  await see(page, '~ is not replaced')
  await page.getByLabel('Reason').fill('an editor')
  await button(page, 'Apply').click()
  await see(page, 'revision 2, in force')
  await page.getByRole('link', { name: 'Changes' }).click()
  await page.locator('.plus', { hasText: 'handle: editor' }).waitFor()
})

test('a change that stops a running seat is applied only on purpose', async () => {
  apply(company)
  as('ada', 'send', 'stock', '--wait')
  const page = await open('ada', 'company')
  await button(page, 'Edit').click()
  await append(page, '    placement: {node: nowhere}\n')
  await button(page, 'Show what it would do').click()
  await see(page, 'the seat would stop')
  await page.getByLabel('Reason').fill('on purpose')
  assert.equal(await button(page, 'Apply').isDisabled(), true)
  await page.getByLabel('even if a running seat stops').check()
  await button(page, 'Apply').click()
  await button(page, 'Edit').waitFor()
  assert.match(as('ada', 'company', 'show'), /nowhere/)
})

test('unsaved text outlives another screen, a reload and a revision of somebody else', async () => {
  apply(company.replaceAll('\n', '\r\n'))
  const page = await open('ada', 'company')
  await button(page, 'Edit').click()
  await append(page, '# mine\n')
  await go(page, 'tasks')
  await button(page, 'New task').waitFor()
  await go(page, 'company')
  await see(page, '# mine')
  await page.reload()
  await button(page, 'Cancel').click() // and the question is answered with no
  await button(page, 'Show what it would do').click()
  await see(page, 'No seat would change')
  assert.equal(await page.locator('.plus, .minus').count(), 1, 'the other lines keep their ends')

  apply(company.replace('The shop', 'Theirs').replaceAll('\n', '\r\n'))
  await page.locator('.overtaken .plus', { hasText: '# Theirs' }).waitFor()
  await page.getByLabel('Reason').fill('mine')
  await button(page, 'Apply').click()
  await see(page, 'compare with it')
  await page.getByRole('button', { name: 'Continue from revision' }).click()
  await button(page, 'Show what it would do').click()
  await page.locator('.minus', { hasText: '# Theirs' }).waitFor()
  await page.locator('.plus', { hasText: '# mine' }).waitFor()
  page.confirms = true
  await button(page, 'Cancel').click()
  await page.reload()
  await button(page, 'Edit').waitFor()
})

test('without the editor, or a check, the text can still be changed, and is not called fine', async () => {
  const page = await open('ada', 'company')
  await page.route('**/code-view*', (route) => route.abort())
  await page.route('**/graphql', (route) => (route.request().postData()?.includes('"check') ? route.abort() : route.fallback()))
  await button(page, 'Edit').click()
  await see(page, 'It could not be checked')
  await page.locator('textarea').fill(company + 'rolls: []\n')
  await page.unrouteAll()
  await see(page, 'rolls: is not a known key')
})

for (const bypassCSP of [false, true]) {
  test(`hostile text runs and loads nothing, ${bypassCSP ? 'even without' : 'with'} the policy`, async () => {
    const page = await open('ada', 'tasks', { bypassCSP })
    await button(page, 'New task').click()
    for (const name of ['Title', 'Description', 'Owner']) await field(page, name).fill(hostile)
    await button(page, 'Add').click()
    await page.getByRole('alert').filter({ hasText: '<img' }).waitFor()
    await field(page, 'Owner').fill('')
    await save(page, 'Add')
    await page.getByRole('status').getByRole('link', { name: hostile }).click()
    await page.getByLabel('Comment').fill(hostile)
    await button(page, 'Comment').click()
    await page.locator('.message', { hasText: '<script>' }).waitFor()
    await button(page, `Move ${hostile}`).click()
    await field(page, 'Dropped').check()
    await save(page)
    assert.equal(await page.locator('main :is(img, script, a[href^=javascript])').count(), 0)

    await go(page, 'company')
    await button(page, 'Edit').click()
    await append(page, `"${hostile}": 1 # \u202e\u202bgnp\n`)
    await page.locator('.cm-lint-marker-error').hover()
    await page.locator('.cm-diagnostic', { hasText: '<img' }).waitFor()
    await page.locator('.findings', { hasText: '<img' }).waitFor()
    assert.doesNotMatch(await editor(page).innerText(), /[\u202b\u202e]/, 'a control character reorders the line')
    assert.equal(await page.locator('main :is(img[src], script)').count(), 0)
    assert.equal(await page.evaluate(() => 'pwned' in window), false)
  })
}

for (const [size, device] of Object.entries({ wide: {}, narrow: phone })) {
  test(`the forms and the editor are accessible and fit a ${size} screen, light and dark`, async () => {
    const title = `Count the ${size} shelves`
    const id = addTask(title, '--text', 'Before the **spring** sale.', '--owner', 'stock')
    const page = await open('ada', 'tasks', device)
    const press = (name) => (device.hasTouch ? button(page, name).tap() : button(page, name).click())
    const look = async (name) => {
      for (const colorScheme of ['light', 'dark']) {
        await page.emulateMedia({ colorScheme })
        await accessible(page, `${name}, ${colorScheme}`)
        if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${size}-${colorScheme}.png` })
      }
      assert.deepEqual(await page.locator('main, dialog').evaluateAll((all) => all.filter((e) => e.scrollWidth > e.clientWidth).map((e) => e.tagName)), [], `${name} scrolls sideways`)
    }
    await card(page, 'Open', title).waitFor()
    await look('board')
    await press(`Move ${title}`)
    await field(page, 'Doing').check()
    await look('move')
    await press('Save')
    await page.getByRole('status').getByRole('link', { name: title }).click()
    await press(`Edit ${title}`)
    await field(page, 'Priority').selectOption('1')
    as('bob', 'task', 'update', id, '--priority', '3', '--note', 'The top ones need a ladder.')
    await press('Save')
    await page.getByRole('alert').waitFor()
    await look('edit')
    await press('Cancel')
    await see(page, 'need a ladder')
    await look('task')

    await go(page, 'company')
    await press('Edit')
    await append(page, '  - handle: buyer\n    titel: Purchasing\n    runner: {exec: [~/bin/agent], timeout: 30}\n')
    await see(page, '2 problems, 1 warning.')
    await look('editor')
    apply(company.replace('The shop', `The ${size} shop`))
    await page.getByRole('button', { name: 'Continue from revision' }).waitFor()
    await editor(page).press('Control+f')
    await look('overtaken')
  })
}

test('the node and the command give the committed schema, the node without a token', async () => {
  const committed = readFileSync(new URL('../../../../../company.schema.json', import.meta.url), 'utf8')
  assert.equal(await (await fetch(new URL('company.schema.json', as('eve', 'open')))).text(), committed)
  assert.equal(as('eve', 'company', 'schema'), committed.trim())
})
