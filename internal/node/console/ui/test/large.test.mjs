// A fleet of many seats: the page draws only what is on screen.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { after, before, test } from 'node:test'
import { choose, go, patience, start } from './fleet.mjs'

const seats = 1000
const dir = mkdtempSync(tmpdir() + '/tenure-company-')
const roles = Array.from({ length: seats }, (_, n) => ({ handle: `agent-${1000 + n}`, title: 'Agent', kind: 'agent', runner: { echo: {} } }))
const source = JSON.stringify({ company: { name: 'Northwind' }, roles }, null, 1)
let fleet

before(async () => {
  writeFileSync(dir + '/company.yaml', source)
  fleet = await start('--company', dir + '/company.yaml')
}, { timeout: patience })

after(async () => {
  await fleet?.stop()
  rmSync(dir, { recursive: true, force: true })
})

test('mail is looked through though another answer never comes', async () => {
  const page = await fleet.open()
  await page.route('**/graphql', (route) => route.request().postData()?.includes('failing: true') ? undefined : route.continue())
  await page.reload()
  await choose(page, 'Inboxes')
  await page.getByText('No message is set aside').waitFor()
  await choose(page, 'Fleet')
  await page.getByText('Still looking for turns that fail.').waitFor()
  await page.close()
})

test('Home shows a page of seats, and finds the others', async () => {
  const page = await fleet.open()
  await go(page, 'home')
  const rows = page.getByRole('region', { name: 'Seats' }).getByRole('listitem')
  await rows.getByText('agent-1000').waitFor()
  assert.equal(await rows.count(), 10)
  await page.getByLabel('Find a seat').fill('agent-1999')
  await page.keyboard.press('Enter')
  await rows.getByText('agent-1999').waitFor()
  await go(page, 'tasks')
  await page.getByText('To let the seats share tasks and pages').waitFor()
  await page.close()
})

test('a long list draws the rows on screen', async () => {
  const page = await fleet.open()
  await page.getByText('1,000 seats run on 1 node').waitFor()
  assert.ok(await page.locator('.cell').count() <= 200)
  await choose(page, 'Timeline')
  await page.getByText('agent-1000').waitFor()
  await page.locator('.lanes').evaluate((list) => list.scrollTo(0, list.scrollHeight))
  await page.getByText('agent-1999').waitFor()
  await page.getByRole('img', { name: /in force/ }).last().waitFor()
  assert.ok(await page.locator('.lanes li').count() <= 200)

  await choose(page, 'Events')
  const rows = page.getByRole('region', { name: 'Events' }).getByRole('listitem')
  await page.getByLabel('Type').fill('seat-claimed')
  await page.getByLabel('Type').press('Enter')
  await page.waitForFunction(() => {
    const list = document.querySelector('.lanes')
    list.scrollTo(0, list.scrollHeight)
    return /^1,\d{3} events in all/.test(list.nextElementSibling?.textContent) // a busy node may claim a seat twice
  }, null, { polling: 50 })
  assert.ok(await rows.count() <= 200)
  await page.close()
})

test('a long company document is shown whole', async () => {
  const page = await fleet.open()
  await go(page, 'company')
  assert.equal(await page.getByLabel('Document').textContent(), source)
  await page.close()
})
