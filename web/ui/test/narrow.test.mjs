// The console with tokens that may see only a part of the company.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { after, before, test } from 'node:test'
import { accessible, browse, firstMatch, go, patience, tenure } from './fleet.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-narrow-')
const rights = { web: 'send', ada: 'decide', bob: 'read seats=stock' }
const runner = { exec: [process.execPath, new URL('agent.mjs', import.meta.url).pathname] }
const roles = [{ handle: 'ada', kind: 'human' }, { handle: 'buyer', runner }, { handle: 'stock', runner }]
let node, addr, browser

const as = (name, ...args) => execFileSync(tenure, ['--addr', addr, '--token-file', `${dir}/${name}`, ...args], { timeout: patience }).toString().trim()

async function open(name) {
  const page = await (await browser.newContext({ bypassCSP: true })).newPage()
  page.setDefaultTimeout(patience)
  await page.goto(as(name, 'open'))
  await page.getByText('Live from').waitFor()
  return page
}

before(async () => {
  for (const name of Object.keys(rights)) writeFileSync(`${dir}/${name}`, name.repeat(8), { mode: 0o600 })
  writeFileSync(`${dir}/tokens`, Object.entries(rights).map(([name, role]) => `${name}:${name.repeat(8)} ${role}\n`).join(''), { mode: 0o600 })
  writeFileSync(`${dir}/company.yaml`, JSON.stringify({ company: { name: 'Northwind' }, roles }))
  const flags = ['--company', `${dir}/company.yaml`, '--data-dir', `${dir}/data`, '--api-listen', '127.0.0.1:0', '--api-tokens', `${dir}/tokens`]
  node = spawn(tenure, ['run', ...flags], { stdio: ['ignore', 'ignore', 'pipe'] })
  addr = await firstMatch(node.stderr, /msg=node_started.* api=(\S+)\s/)
  browser = await browse()
  as('web', 'send', 'buyer', '--data', '{"text":"How many teapots?"}', '--wait')
}, { timeout: patience })

after(async () => {
  await browser?.close()
  if (node?.kill()) await once(node, 'exit')
  rmSync(dir, { recursive: true, force: true, maxRetries: 5 })
})

test('a token that may only decide answers its question, and is told why other screens are closed', async () => {
  const page = await open('ada')
  await page.getByPlaceholder('Your answer').fill('Twelve')
  assert.ok(await page.getByRole('button', { name: 'Cancel job' }).isDisabled())
  await accessible(page, 'narrow rights')
  await page.getByRole('button', { name: 'Answer', exact: true }).click()
  await page.getByRole('dialog').getByText('This would').waitFor()
  await page.getByRole('dialog').getByRole('button', { name: 'Answer', exact: true }).click()
  await page.getByText('answered by ada').waitFor()
  await go(page, 'fleet')
  await page.getByText('ada may only decide jobs').waitFor()
})

test('tokens that may see no job are told so', async () => {
  await (await open('bob')).getByText('No jobs match').waitFor()
  await (await open('web')).getByText('web may only send mail').waitFor()
})
