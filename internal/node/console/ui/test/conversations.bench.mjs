// Measures how long the screen Conversations takes from a reload until it has drawn its data:
// node test/conversations.bench.mjs [CONVERSATIONS]. The node is restarted before that, and the first row times the command
// that asks it first. With DATA=FOLDER the fleet's data is kept there, and a later run does not fill it again.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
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

const data = process.env.DATA ?? dir + '/data'
const boot = () => start('--company', dir + '/company.yaml', '--data-dir', data)

if (!existsSync(data)) {
  const empty = await boot()
  try {
    await (await empty.open()).evaluate(fill, total)
    empty.tenure('send', 'support', '--wait')
    empty.tenure('conversation', 'ls', '--search', 'customer-17@') // the index has read everything
  } finally {
    await empty.stop()
  }
}

function timeSearch() {
  const began = performance.now()
  if (!fleet.tenure('conversation', 'ls', '--search', 'order 17? customer-17@').includes('Customer 17')) throw new Error('the search finds nothing')
  return Math.round(performance.now() - began)
}

const fleet = await boot()
try {
  console.log('ls --search'.padEnd(13), Array.from({ length: 3 }, timeSearch).join(' '), 'ms')
  const page = await fleet.open()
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
