import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { setTimeout } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { chromium } from 'playwright-core'

export const tenure = new URL('../../../../../bin/tenure', import.meta.url).pathname

export const patience = Number(process.env.PATIENCE_MS ?? 90_000) // for a lease to lapse on a busy machine

export const browse = (...flags) => chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--disable-gpu', '--disable-quic', ...flags] })

const axe = readFileSync(new URL('../node_modules/axe-core/axe.min.js', import.meta.url), 'utf8')

/** accessible proves that axe finds nothing on the page. */
export async function accessible(page, screen) {
  if (!await page.evaluate(() => 'axe' in window)) await page.evaluate(axe)
  const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ['violations'] }))
  assert.deepEqual(violations.map((v) => `${screen}: ${v.help}: ${v.nodes[0].html}`), [])
}

/** until returns the first result of find that is truthy. */
export async function until(find) {
  for (const end = Date.now() + patience; Date.now() < end; await setTimeout(100)) {
    const found = await find()
    if (found) return found
  }
  throw new Error(`never true: ${find}`)
}

/** reads waits until a function returns that value, or until the elements of a locator have those texts. */
export async function reads(from, want) {
  const read = typeof from === 'function' ? from : () => from.allTextContents()
  const end = Date.now() + patience
  let got
  while (!isDeepStrictEqual(got = await read(), want) && Date.now() < end) await setTimeout(50)
  assert.deepEqual(got, want)
}

export const go = (page, hash) => page.evaluate((to) => { location.hash = to }, hash)

/** choose opens a screen by its tab, or else from the menu More. */
export async function choose(page, name) {
  const menu = page.getByRole('navigation', { name: 'Screens' })
  const [more, link] = [menu.getByRole('button', { name: 'More' }), menu.getByRole('link', { name, exact: true })]
  await more.waitFor()
  if (!await link.isVisible()) await more.click()
  await link.click()
}

/** firstMatch resolves to the first group of a pattern in a stream. It goes on reading, as a full pipe would block the writer. */
export function firstMatch(stream, pattern) {
  return new Promise((resolve, reject) => {
    let text = ''
    stream.on('data', (chunk) => {
      text = text.slice(-4096) + chunk
      const match = text.match(pattern)
      if (match) resolve(match[1])
    })
    stream.on('end', () => reject(new Error(`the output ended without ${pattern}: ${text}`)))
  })
}

/** terminate ends a child that may have exited already. Each further signal makes Tenure stop sooner. */
export async function terminate(child) {
  if (child.exitCode !== null || child.signalCode !== null) return
  const signals = ['SIGTERM', 'SIGTERM']
  const escalate = setInterval(() => child.kill(signals.shift() ?? 'SIGKILL'), 5000)
  child.kill()
  await once(child, 'exit')
  clearInterval(escalate)
}

/** start runs `tenure dev` with those arguments, and a browser. */
export async function start(...args) {
  const dir = mkdtempSync(tmpdir() + '/tenure-console-')
  const fleet = spawn(tenure, ['dev', '--data-dir', dir, '--listen', '127.0.0.1:0', ...args], { stdio: ['ignore', 'pipe', 'pipe'] })
  let output = ''
  for (const stream of [fleet.stdout, fleet.stderr]) stream.on('data', (chunk) => { if (output.length < 1 << 20) output += chunk })
  const addr = await firstMatch(fleet.stdout, /(http:\S+)\/graphql/)
  const browser = await browse()
  const more = []
  return {
    dir,
    browser,
    pid: fleet.pid,
    /** output is the start of what `tenure dev` has printed and logged. */
    output: () => output,
    screen: 'fleet', // on which pages open
    /** tenure runs a command on the fleet, and returns what it prints. */
    tenure: (...args) => execFileSync(tenure, ['--addr', addr, ...args], { timeout: patience }).toString().trim(),
    /** address is one that signs a browser in once. */
    address() { return this.tenure('open') },
    async open(options, address = this.address()) {
      const page = await (await browser.newContext(options)).newPage()
      page.setDefaultTimeout(patience)
      page.on('pageerror', (e) => { throw e })
      await Promise.all([page.waitForEvent('websocket'), page.goto(address)]) // by then it has all seats
      await page.getByText('Live from').waitFor()
      await go(page, this.screen)
      return page
    },
    /** bringBack starts a killed node again, with a file of tokens, and returns the address of its API. */
    bringBack(node, tokens) {
      const back = spawn(tenure, ['run', '--config', `${dir}/${node}/node.yaml`, '--api-tokens', tokens], { stdio: ['ignore', 'ignore', 'pipe'] })
      more.push(back)
      return firstMatch(back.stderr, /msg=node_started.* api=(\S+)\s/)
    },
    async stop() {
      await browser.close()
      await Promise.all([...more, fleet].map(terminate))
      rmSync(dir, { recursive: true, force: true, maxRetries: 5 })
    },
  }
}
