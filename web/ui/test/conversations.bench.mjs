// Measures how long the screen Conversations takes from a reload until it has drawn its data:
// node test/conversations.bench.mjs [CONVERSATIONS]. The first time of each row is that of a node that nobody had asked.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { start } from './fleet.mjs'

const total = Number(process.argv[2] ?? 100_000)
const dir = mkdtempSync(tmpdir() + '/tenure-company-')
writeFileSync(dir + '/company.yaml', 'company: {name: Northwind}\nroles:\n  - {handle: support, runner: {echo: {}}, concurrency: 32}\n')

/** fill runs in the page, whose session it uses. */
async function fill(n) {
  const headers = { 'Content-Type': 'application/json', 'Tenure-Session': localStorage.getItem('/session') }
  const send = (i) => `m${i}: sendMessage(handle: "support", type: "task_assigned", data: {text: "Where is order ${i}?"}, conversation: "email:${i}",
    sender: {platform: "email", id: "customer-${i}@example.org", name: "Customer ${i}"} ${i % 100 === 99 ? 'wait: "PT5M"' : ''}) { id }`
  let next = 0
  await Promise.all(Array.from({ length: 4 }, async () => {
    while (next < n) {
      const query = `mutation { ${Array.from({ length: Math.min(10, n - next) }, () => send(next++)).join(' ')} }`
      const { errors } = await (await fetch('graphql', { method: 'POST', headers, body: JSON.stringify({ query }) })).json()
      if (errors) throw new Error(errors[0].message)
    }
  }))
}

async function drawn([selector, text]) {
  while (!document.querySelector(selector)?.textContent.includes(text)) {
    if (performance.now() > 30_000) throw new Error(`${location.hash} does not show ${text}`)
    await new Promise(requestAnimationFrame)
  }
  await new Promise((done) => setTimeout(done)) // layout and paint come first
  return Math.round(performance.now())
}

const fleet = await start('--company', dir + '/company.yaml')
try {
  const page = await fleet.open()
  await page.evaluate(fill, total)
  fleet.tenure('send', 'support', '--wait')
  const rows = {
    list: ['', '.rows', 'Customer'],
    conversation: ['handle=support&conversation=email:17', '.turns', 'Where is order 17?'],
    search: ['search=customer-17@', '.rows', 'Customer 17'],
    failed: ['state=failed', '.rows', 'No conversation matches'],
  }
  for (const [name, [query, ...what]] of Object.entries(rows)) {
    await page.evaluate((hash) => history.replaceState(null, '', hash), `#conversations?${query}`)
    const times = []
    for (let i = 0; i < 3; i++) {
      await page.reload({ waitUntil: 'commit' })
      times.push(await page.evaluate(drawn, what))
    }
    console.log(name.padEnd(13), times.join(' '), 'ms')
  }
} finally {
  await fleet.stop()
  rmSync(dir, { recursive: true, force: true })
}
