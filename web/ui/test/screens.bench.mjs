// Measures how long each screen takes from a reload until it shows its data: node test/screens.bench.mjs [SEATS]
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { go, start } from './fleet.mjs'

const seats = Number(process.argv[2] ?? 10_000)
const dir = mkdtempSync(tmpdir() + '/tenure-company-')
const roles = Array.from({ length: seats }, (_, n) => ({ handle: `agent-${n}`, runner: { echo: {} } }))
writeFileSync(dir + '/company.yaml', JSON.stringify({ company: { name: 'Northwind', budget: { usd: { month: 50 } } }, estate: {}, roles }))
const fleet = await start('--company', dir + '/company.yaml')
try {
  const page = await fleet.open()
  await page.getByText(`${seats.toLocaleString('en')} seats run`).waitFor({ timeout: 600_000 })
  for (let i = 0; i < 20; i++) fleet.tenure('send', 'agent-0', '--data', '{"text":"hello"}', '--wait')
  await go(page, 'seat?handle=agent-0')
  const thread = await page.getByRole('link', { name: 'Thread' }).first().getAttribute('href')
  const screens = {
    home: ['No approval', 'agent-1', 'of $50.00', 'Latest turnsagent-0'], 'seat?handle=agent-0': ['hello'], [thread.slice(1)]: ['hello'], jobs: ['No jobs'], tasks: ['None'], pages: ['Nobody has'],
    usage: ['Cap $50.00'], fleet: ['agent-0'], timeline: ['agent-0'], mail: ['Send a message'], events: ['agent-'], company: ['agent-0'],
  }
  for (const [hash, texts] of Object.entries(screens)) {
    await go(page, hash)
    const times = []
    for (let i = 0; i < 3; i++) {
      await page.reload({ waitUntil: 'commit' })
      const shown = await page.waitForFunction((all) => all.every((text) => document.querySelector('main')?.textContent.includes(text)) && performance.now(), texts)
      times.push(Math.round(await shown.jsonValue()))
    }
    console.log(hash.split('?')[0].padEnd(10), times.join(' '), 'ms')
  }
} finally {
  await fleet.stop()
  rmSync(dir, { recursive: true, force: true })
}
