// Measures how long each screen takes from a reload until it has drawn its data: node test/screens.bench.mjs [SEATS [CONVERSATIONS]]
// The last rows are what needs every seat, and fills in while the screens are in use. QUERIES=1 also times each query.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { go, start } from './fleet.mjs'

const seats = Number(process.argv[2] ?? 10_000)
const conversations = Number(process.argv[3] ?? 0) // spread over the first ten seats
const dir = mkdtempSync(tmpdir() + '/tenure-company-')
const schedule = `    schedules: [{name: report, cron: "0 ${(new Date().getUTCHours() + 12) % 24} * * *"}]\n`
const roles = Array.from({ length: seats }, (_, n) => `  - handle: agent-${n}\n    title: Agent\n    runner: {echo: {}}\n${conversations && n < 10 ? '    concurrency: 16\n' : ''}${n % 10 ? '' : schedule}`)
writeFileSync(dir + '/company.yaml', `company: {name: Northwind, timezone: Europe/Berlin, budget: {usd: {month: 50}}}\nestate: {}\nroles:\n${roles.join('')}`)

/** drawn runs in the page, and resolves to the time of the first frame that has all the texts. */
async function drawn(texts) {
  while (!texts.every((text) => document.querySelector('main')?.textContent.includes(text))) {
    if (performance.now() > 30_000) throw new Error(`${location.hash} does not show ${texts.join(', ')}`)
    await new Promise(requestAnimationFrame)
  }
  await new Promise((done) => setTimeout(done)) // layout and paint come first
  return Math.round(performance.now())
}

/** converse runs in the page. It begins that many conversations, and waits until each has had its turn. */
async function converse([total, seats]) {
  const headers = { 'Content-Type': 'application/json', 'Tenure-Session': localStorage.getItem('/session') }
  const ask = async (query) => {
    const { data, errors } = await (await fetch('graphql', { method: 'POST', headers, body: JSON.stringify({ query }) })).json()
    if (errors) throw new Error(errors[0].message)
    return data
  }
  const mail = (n) => `m${n}: sendMessage(handle: "agent-${n % seats}", type: "task_assigned", conversation: "customer-${n}", data: {text: "Where is order ${n}?"}) { id }`
  let next = 0
  await Promise.all(Array.from({ length: 4 }, async () => {
    while (next < total) await ask(`mutation { ${Array.from({ length: Math.min(15, total - next) }, () => mail(next++)).join(' ')} }`)
  }))
  for (let done = 0; done < total;) {
    await new Promise((again) => setTimeout(again, 1000))
    const hours = await ask(`{ ${Array.from({ length: seats }, (_, n) => `s${n}: seat(handle: "agent-${n}") { turnsByHour { turns } }`).join(' ')} }`)
    done = Object.values(hours).flatMap((seat) => seat.turnsByHour).reduce((sum, hour) => sum + hour.turns, 0)
  }
}

const fleet = await start('--company', dir + '/company.yaml')
try {
  const page = await fleet.open()
  const running = `${seats.toLocaleString('en')} seats run`
  await page.getByText(running).waitFor({ timeout: 600_000 })
  await page.evaluate(converse, [conversations, Math.min(seats, 10)])
  for (let i = 0; i < 20; i++) fleet.tenure('send', 'agent-0', '--data', '{"text":"hello"}', '--wait')
  await go(page, 'seat?handle=agent-0&part=chat')
  await page.getByText(/^Steps/).last().click()
  const thread = await page.getByRole('link', { name: 'What it led to' }).last().getAttribute('href')
  const rows = {
    home: ['home', 'No customer', 'agent-1', 'in 24 h', 'of $50.00', 'Latest turnsagent-0', 'report'],
    conversations: ['conversations', 'hello'],
    seat: ['seat?handle=agent-0', 'hello', 'in 24 h', 'no prompt'],
    chat: ['seat?handle=agent-0&part=chat', 'hello'],
    thread: [thread, 'hello'],
    jobs: ['jobs', 'Nothing matches'],
    tasks: ['tasks', 'None'],
    pages: ['pages', 'Nobody has'],
    usage: ['usage', 'Cap $50.00'],
    fleet: ['fleet', 'agent-0'],
    timeline: ['timeline', 'No seat had two holders'],
    mail: ['mail', 'Write to an agent'],
    events: ['events', 'epoch'],
    company: ['company', 'agent-0'],
    'all seats': ['fleet', running],
    'all alarms': ['home', 'No alarms'],
  }
  const queries = []
  if (process.env.QUERIES) page.on('requestfinished', (r) => r.postData() && queries.push([r.postDataJSON().query.replace(/^[^{]*|\s+/g, ' ').slice(0, 70), r.timing().responseEnd]))
  for (const [name, [hash, ...texts]] of Object.entries(rows)) {
    await go(page, hash)
    const times = []
    for (let i = 0; i < 3; i++) {
      await page.reload({ waitUntil: 'commit' })
      times.push(await page.evaluate(drawn, texts))
    }
    console.log(name.padEnd(10), times.join(' '), 'ms')
  }
  for (const query of new Set(queries.map(([text]) => text))) {
    const times = queries.filter(([text]) => text === query).map(([, ms]) => ms).sort((a, b) => a - b)
    console.log(`${query.padEnd(70)} ${times.length} times, median ${Math.round(times[times.length >> 1])} ms`)
  }
} finally {
  await fleet.stop()
  rmSync(dir, { recursive: true, force: true })
}
