import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { createInterface } from 'node:readline'
import { chromium } from 'playwright-core'

export const tenure = new URL('../../../bin/tenure', import.meta.url).pathname

export const patience = Number(process.env.PATIENCE_MS ?? 90_000) // for a lease to lapse on a busy machine

export const browse = () => chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--disable-gpu', '--disable-quic'] })

const axe = readFileSync(new URL('../node_modules/axe-core/axe.min.js', import.meta.url), 'utf8')

/** accessible proves that axe finds nothing on the page. */
export async function accessible(page, screen) {
  if (!await page.evaluate(() => 'axe' in window)) await page.evaluate(axe)
  const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ['violations'] }))
  assert.deepEqual(violations.map((v) => `${screen}: ${v.help}: ${v.nodes[0].html}`), [])
}

export const go = (page, hash) => page.evaluate((to) => { location.hash = to }, hash)

/** start runs `tenure dev` with those arguments, and a browser. */
export async function start(...args) {
  const dir = mkdtempSync(tmpdir() + '/tenure-console-')
  const fleet = spawn(tenure, ['dev', '--data-dir', dir, '--listen', '127.0.0.1:0', ...args], { stdio: ['ignore', 'pipe', 'ignore'] })
  let said = ''
  let addr
  for await (const text of fleet.stdout) {
    said += text
    addr = said.match(/(http:\S+)\/graphql/)?.[1]
    if (addr) break
  }
  const browser = await browse()
  const more = []
  return {
    dir,
    browser,
    screen: 'fleet', // on which pages open
    /** tenure runs a command on the fleet, and returns what it prints. */
    tenure: (...args) => execFileSync(tenure, ['--addr', addr, ...args]).toString().trim(),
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
    async bringBack(node, tokens) {
      const back = spawn(tenure, ['run', '--config', `${dir}/${node}/node.yaml`, '--api-tokens', tokens], { stdio: ['ignore', 'ignore', 'pipe'] })
      more.push(back)
      for await (const line of createInterface(back.stderr)) {
        const api = line.match(/msg=node_started.* api=(\S+)/)?.[1]
        if (api) return api
      }
    },
    async stop() {
      await browser.close()
      await Promise.all([...more, fleet].map((child) => new Promise((done) => {
        child.once('exit', done)
        child.kill()
      })))
      rmSync(dir, { recursive: true, force: true })
    },
  }
}
