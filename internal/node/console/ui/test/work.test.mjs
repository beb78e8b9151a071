// The screens that show the work, over a small shop. With SCREENSHOTS=DIR, some pictures are saved there.
import assert from 'node:assert/strict'
import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { after, before, test } from 'node:test'
import { accessible, go, patience, start } from './fleet.mjs'
import { hostile } from './hostile.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-shop-')
const path = (relative) => new URL(relative, import.meta.url).pathname
const runner = { exec: [process.execPath, path('agent.mjs')] }
const company = {
  company: { name: 'Northwind', budget: { usd: { day: 5, month: 50 } } },
  estate: {},
  servers: { shop: { command: [path('../../../../../examples/refund/shop.sh')] } },
  roles: [
    { handle: 'ada', title: 'Owner', kind: 'human' },
    // oxlint-disable-next-line unicorn/no-thenable -- then is a key of the company file
    { handle: 'support', title: 'Customer support', runner, servers: ['shop'], supervisor: 'ada', approve: ['shop__refund'], approval_titles: { shop__refund: 'Refund {eur} for order {order}' }, rules: [{ tool: 'shop__refund', when: 'args.eur > 1000', then: 'deny' }, { tool: 'shop__refund', total: { of: 'args.eur', per: 'seat', month: 5000 }, then: 'require_approval' }], memory: { scope: 'conversation' }, budget: { tokens: { day: 100_000 } } },
    { handle: 'stock', title: 'Warehouse', runner, documents: ['help/'] },
    { handle: 'books', title: 'Bookkeeper', runner },
    { handle: 'buyer', title: 'Purchasing', runner },
    { handle: 'dev', title: 'Developer', runner, sandbox: { command: ['sh', '-c', `exec tail --pid ${process.pid} -f ${dir}/log >&2`] } },
    { handle: 'report', title: 'Analyst', runner, schedules: [{ name: 'daily-report', cron: `0 ${(new Date().getUTCHours() + 4) % 24} * * *` }] },
  ],
}
let fleet, page

before(async () => {
  writeFileSync(dir + '/log', 'Cloning the repository\n')
  writeFileSync(dir + '/company.yaml', JSON.stringify(company, null, 2))
  fleet = await start('--company', dir + '/company.yaml', '--confine-except', 'dev') // its sandbox follows a file in dir, and this process
  fleet.screen = ''
  page = await fleet.open({ bypassCSP: true }) // the page must be safe without its policy, too
}, { timeout: patience })

after(async () => {
  await fleet?.stop()
  rmSync(dir, { recursive: true, force: true })
})

const send = (seat, data, ...flags) => fleet.tenure('send', seat, '--data', JSON.stringify(data), ...flags)
const region = (name) => page.getByRole('region', { name, exact: true })
const see = (text, within = page.locator('main')) => within.getByText(text).first().waitFor()
const reads = (locator, hasText) => locator.filter({ hasText }).waitFor()

async function decide(within, name, inDialog) {
  await within.getByRole('button', { name, exact: true }).click()
  const dialog = page.getByRole('dialog')
  await see('This would', dialog)
  await inDialog?.(dialog)
  await dialog.getByRole('button', { name, exact: true }).click()
  await dialog.waitFor({ state: 'detached' })
}

async function screenshot(name) {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png` })
}

test('a refund is approved on Home, and its thread shows all that the message caused', async () => {
  await see('No customer, approval or question is waiting.')
  await screenshot('empty')
  send('support', { text: 'The teapot of order A-17 arrived broken.' }, '--from', 'chat:mia', '--conversation', 'ticket-17')
  await reads(region('Waiting for you'), /chat:mia.*arrived broken.*Looked up.*ask.*sold out until March.*eur64\.9/s) // the message of the turn before
  await see('waits for ada', region('Seats'))
  fleet.tenure('seat', 'release', 'support', '--reason', 'maintenance')
  fleet.tenure('send', 'report', '--data', '{}', '--wait')
  await go(page, 'seat?handle=support&part=ownership')
  await see('in epoch 2')
  await page.getByRole('link', { name: /^Home ?1 waiting$/ }).click()
  await decide(region('Waiting for you'), 'Approve', (dialog) => see('A-17', dialog))
  await region('Latest turns').getByRole('link', { name: 'Booked under' }).click()
  for (const text of [/^5 turns, 3 seats, .* tokens, at least \$0\.\d\d$/, 'approved and made', 'support restarted on', 'send to books']) await see(text)
  await reads(page.getByRole('list', { name: 'What it led to' }), /chat:mia.*teapot.*asks stock.*until March.*shop__refund.*restarted.*refunded €64.90.*1 attempt failed.*ledger is locked.*Booked/s)
})

test('the reply after a question appears in the chat that began it', async () => {
  await go(page, 'seat?handle=buyer&part=chat')
  await page.getByLabel('Message to buyer').fill('How many **mugs**?')
  await page.keyboard.press('Enter')
  await page.waitForURL(/conversation=/)
  await page.getByLabel('Your answer to buyer').fill('200 "tall" mugs')
  await decide(region('Chat'), 'Answer')
  await see('Ordered: 200 "tall" mugs')
  await reads(region('Chat'), /local.*How many mugs\?.*asked a question.*Ordered/s)
})

test('the log of a running job grows', async () => {
  send('dev', { text: 'Fix the rounding of VAT at checkout.' })
  await go(page, 'jobs?state=running')
  await see('Cloning the repository')
  appendFileSync(dir + '/log', '\x1b[32m42 tests\x1b[0m passed\n')
  await see('42 tests passed')
})

test('tasks are listed by state and owner, and pages are found and read', async () => {
  const add = (...args) => JSON.parse(fleet.tenure('task', 'add', ...args, '-o', 'json')).task.id
  const task = add('Find a second supplier', '--text', 'We need **50** teapots by March.', '--label', 'stock', '--priority', '1')
  add('Announce the spring range', '--needs', task)
  fleet.tenure('task', 'claim', task, '--as', 'buyer')
  fleet.tenure('task', 'update', task, '--note', 'Ask for samples first.')
  writeFileSync(dir + '/page', '# Refunds\n\nOffer a replacement first.\n\n| Case | Refund |\n|---|---|\n| Broken | in full |\n| Late | shipping |')
  fleet.tenure('page', 'put', 'policy/refunds.md', '--file', dir + '/page')
  await go(page, 'tasks')
  await see('blocked', region('Open'))
  await page.getByLabel('Owner').fill(' Buyer')
  await page.keyboard.press('Enter')
  await see('None', region('Open'))
  await region('Doing').getByRole('link', { name: 'second supplier' }).click()
  await see('Ask for samples first.')
  await go(page, 'pages')
  await see('Offer a replacement first.')
  await page.getByRole('searchbox').fill('replacement')
  await page.keyboard.press('Enter')
  await region('Search results').getByRole('link').click()
  await page.getByRole('cell', { name: 'in full' }).waitFor()
})

test('a page is corrected from the step that used it, and no other edit is lost unseen', async () => {
  fleet.tenure('page', 'sync', path('../../../../../examples/shop/help'), '--to', 'help/')
  send('stock', { text: 'Do you take PayPal?' }, '--id', 'paypal', '--conversation', 'paypal', '--wait')
  await go(page, 'conversations?handle=stock&conversation=paypal')
  await page.getByText(/^Steps/).first().click()
  await page.getByRole('link', { name: 'help/payment.html' }).click()
  await page.getByRole('button', { name: 'Edit' }).click()
  await see('comes from payment.html')
  const text = page.getByLabel('Text of the page')
  await text.fill('# Payment\n\nOnly cash.')
  await accessible(page, 'page editor')
  await screenshot('page-editor')
  writeFileSync(dir + '/page', 'Only cheques.')
  fleet.tenure('page', 'put', 'help/payment.html', '--version', '1', '--file', dir + '/page')
  await page.reload() // the draft stays, with the version that it began from
  await reads(page.getByRole('alert'), 'Only cheques.')
  await page.getByRole('button', { name: 'Replace it with mine' }).click()
  await see('version 3')
  await page.getByRole('button', { name: 'Edit' }).click()
  await text.fill('Only gold.')
  await page.getByRole('button', { name: 'Save' }).click()
  await see('version 4')
  assert.equal(fleet.tenure('page', 'get', 'help/payment.html').trim(), 'Only gold.')

  await page.getByRole('button', { name: 'Edit' }).click()
  fleet.tenure('page', 'rm', 'help/payment.html', '--reason', 'obsolete')
  assert.equal(await page.getByLabel('Your text').inputValue(), 'Only gold.')
  await page.getByRole('button', { name: 'Discard' }).click()
})

test('memory shows the scope of a row, and which hits are weak', async () => {
  await go(page, 'seat?handle=support&part=memory')
  const row = page.locator('.entry', { hasText: 'teapot' })
  await see(/^only for conversation .*ticket-17$/, row)
  for (const [words, weak] of [['teapot invoice courier warehouse holiday discount', true], ['teapot', false]]) {
    await page.getByRole('searchbox').fill(words)
    await page.keyboard.press('Enter')
    await see(weak ? /the best first; \d only weakly\.$/ : /the best first\.$/)
    assert.equal(await row.getByText('weak match').count(), Number(weak))
  }
})

test('the approver lowers a refund, and cannot raise it past a rule', async () => {
  await go(page, 'jobs?state=waiting')
  send('support', { text: 'The teapot of order A-17 arrived broken.' }, '--from', 'chat:leo', '--conversation', 'ticket-18')
  const card = page.locator('.job').filter({ hasText: 'chat:leo' })
  await see('Refund 64.9 for order A-17', card)
  await card.getByRole('button', { name: 'Change', exact: true }).click()
  const amount = card.getByLabel('New value of eur')
  const approve = card.getByRole('button', { name: 'Approve changed' })
  await amount.fill('6O')
  assert.ok(await approve.isDisabled())
  await amount.fill('2000')
  await approve.click()
  await see('denied by rules[0]', page.getByRole('dialog'))
  await page.getByRole('dialog').getByRole('button', { name: 'Cancel' }).click()
  await amount.fill('20.50')
  await screenshot('change')
  await decide(card, 'Approve changed', (dialog) => see('20.50', dialog))
  await go(page, 'jobs?state=ended')
  await reads(page.locator('.job'), /Refund 20\.50 for order A-17.*Asked for.*64\.9.*Changed to.*20\.50/s)
  await screenshot('changed')
})

test('the box to write in is on the screen of a phone', async () => {
  await page.setViewportSize({ width: 390, height: 780 })
  await go(page, 'seat?handle=support&conversation=ticket-17')
  await see('approved and made')
  const { y, height } = await page.getByLabel('Message to support').boundingBox()
  assert.ok(y + height <= 780, `it ends at ${y + height}`)
})

test('a phone shows the total and the earlier calls of an approval, and keeps the names of arguments whole', async () => {
  await page.setViewportSize({ width: 320, height: 1100 })
  await go(page, 'jobs?state=waiting')
  await send('support', { text: 'The teapot of order A-17 arrived broken.' }, '--from', 'chat:leo', '--conversation', 'ticket-18')
  const card = page.locator('.job').filter({ hasText: 'chat:leo' })
  await see(/[\d.]+ of 5000 used this month by the seat; this call adds 64\.9/, card)
  await reads(card.locator('.fact'), /Earlier calls.*made.*20\.50/s)

  const lines = await card.locator('.values th').first().evaluate((th) => {
    th.textContent = 'customer_number'
    const range = document.createRange()
    range.selectNodeContents(th)
    return range.getClientRects().length
  })
  assert.equal(lines, 1)
  await screenshot('total')
  await decide(card, 'Deny')
  await page.setViewportSize({ width: 390, height: 780 })
})

test('Usage shows reflection apart', async () => {
  await go(page, 'usage')
  await see(/Of that, for reflection: .*tokens\)? today/)
  await screenshot('usage')
})

test('hostile mail, replies and arguments run nothing, load nothing and hide nothing', async () => {
  const requests = []
  page.on('request', (r) => /\/(graphql|assets\/icon-.*)$/.test(r.url()) || requests.push(r.url()))
  const inert = async () => {
    assert.equal(await page.locator('main :is(script, img, iframe, style, svg), .markdown :is(button, h1, h2)').count(), 0)
    assert.doesNotMatch(await page.locator('body').textContent(), /[\u202a-\u202e\u2066-\u2069]/)
    assert.equal(await page.evaluate(() => window.ran), undefined)
    assert.deepEqual(requests, [])
  }
  send('report', { text: hostile, reply: hostile }, '--conversation', '<b>\u202ec', '--wait')
  await go(page, 'seat?handle=report&part=chat')
  await see('<!-- hidden -->')
  await page.locator('.markdown a').nth(2).waitFor() // the mail comes from memory, and may follow the reply
  assert.deepEqual(await page.locator('.markdown a').allInnerTexts(), Array(3).fill('https://bank.example (evil.example)'))
  await inert()
  await screenshot('hostile-chat')
  await go(page, 'seat?handle=report&part=memory')
  await see('<!-- hidden -->', region('Memory'))
  await inert()
  send('buyer', { text: hostile }, '--wait')
  await go(page, 'jobs?handle=buyer')
  await see('<!-- hidden -->', region('Jobs'))
  await inert()
  await go(page, 'seat?handle=report&part=chat')
  for (const reply of ['> '.repeat(900) + 'deep', '*a _'.repeat(5000) + 'slow']) send('report', { reply }, '--wait')
  await see(/_slow$/)

  send('support', { raw: `{"eur":1,"id":9007199254740993,"to":"p\u0430ypal\u200b\u202e12\u{e0041}","memo":"\\",\\n\\"eur\\": 2","note":${JSON.stringify(hostile)},"\\u0065ur":9e2}` })
  await go(page, 'home')
  const card = region('Waiting for you').getByRole('listitem').filter({ hasText: 'memo' })
  await decide(card, 'Deny', async (dialog) => {
    for (const place of [card, dialog]) {
      const cells = await place.locator('.values :is(th, td)').allTextContents()
      assert.deepEqual(cells.toSpliced(6, 2), ['eur', '9e2', 'id', '9007199254740993', 'memo', '"\\",\\n\\"eur\\": 2"', 'to', 'p\u0430ypal\\u200b\\u202e12\\udb40\\udc41'])
      await place.getByText('Exact JSON').dispatchEvent('click') // the dialog covers the card
      await place.locator('.arguments').waitFor()
      const lines = await place.locator('.arguments div').allTextContents()
      assert.deepEqual(lines.toSpliced(4, 1), ['{', '"eur": 9e2,', '"id": 9007199254740993,', '"memo": "\\",\\n\\"eur\\": 2",', '"to": "p\u0430ypal\\u200b\\u202e12\\udb40\\udc41"', '}'])
      assert.equal(JSON.parse(`{${lines[4].slice(0, -1)}}`).note, hostile)
      assert.deepEqual(await place.locator('mark').allTextContents(), ['\u0430', '\u0430'])
    }
    await inert()
    await accessible(page, 'dialog')
    await screenshot('hostile-approval')
    await dialog.getByLabel('Reason').fill('two amounts')
  })
  await see('I cannot refund this order: two amounts')
})

test('a failing seat looks so', async () => {
  send('report', { fail: true })
  await go(page, 'seat?handle=report&part=chat')
  await see(/Attempt \d+ failed: .*no figures/)
  await go(page, 'fleet')
  await page.reload()
  await see('report failing', page.locator('.cell.failing'))
  await go(page, 'home')
  await see('failing', region('Seats'))
  await screenshot('failing')
})

test('a job is cancelled', async () => {
  await go(page, 'jobs?handle=dev')
  await see('42 tests')
  await decide(region('Jobs'), 'Cancel job')
  await see('cancelled')
})

test('what has expired or cannot be read is not shown as empty', async () => {
  await go(page, 'thread?chain=gone')
  await see('This message has expired')
  await page.route('**/graphql', (route) => (/jobs(ForPeople)?\(|turns\(|topUsage|\{ week \{/.test(route.request().postData()) ? route.abort() : route.continue()))
  await go(page, 'home')
  for (const name of ['Waiting for you', 'Latest turns', 'Spending', 'Last seven days']) await see('This cannot be seen now', region(name))
  await see('between turns', region('Seats'))
  assert.equal(await page.getByText(/No customer|No turn|\$0|idle/).count(), 0)
})
