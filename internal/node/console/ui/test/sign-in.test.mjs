// Signing in to a real node through oidc-provider, a certified implementation of OpenID Connect.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { after, before, test } from 'node:test'
import Provider from 'oidc-provider'
import { accessible, browse, firstMatch, patience, tenure, terminate } from './fleet.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-sign-in-')
const secret = 'the-secret-of-the-console'
const buyer = { handle: 'buyer', runner: { exec: [process.execPath, new URL('agent.mjs', import.meta.url).pathname] } }
const person = (handle) => ({ handle, kind: 'human', email: `${handle}@shop.example`, access: 'decide' })
const server = createServer()
let node, addr, browser

function write(name, content) {
  writeFileSync(`${dir}/${name}`, content, { mode: 0o600 })
  return `${dir}/${name}`
}

const company = (...roles) => write('company.yaml', JSON.stringify({ company: { name: 'Shop' }, roles }))
const run = (...args) => execFileSync(tenure, ['--addr', addr, '--token-file', dir + '/token', ...args], { timeout: patience }).toString()

/** serveProvider has a login page of its own, because the provider's loads a font from elsewhere. */
function serveProvider(issuer) {
  const provider = new Provider(issuer, {
    clients: [{ client_id: 'tenure', client_secret: secret, redirect_uris: [addr + '/'] }],
    pkce: { required: () => true },
    claims: { email: ['email', 'email_verified'] },
    findAccount: (_, sub) => ({ accountId: sub, claims: () => ({ sub, email: `${sub}@shop.example`, email_verified: sub !== 'bob' }) }),
    features: { devInteractions: { enabled: false } },
    renderError: (ctx, error) => { ctx.body = JSON.stringify(error) },
  })
  const serve = provider.callback()
  server.on('request', async (request, response) => {
    const url = new URL(request.url, issuer)
    if (!url.pathname.startsWith('/interaction/')) return serve(request, response)
    const accountId = url.searchParams.get('name')
    if (!accountId) return response.setHeader('Content-Type', 'text/html').end('<form><input name="name" aria-label="Name"></form>')
    const grant = new provider.Grant({ accountId, clientId: 'tenure' })
    grant.addOIDCScope('openid email')
    return provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } })
  })
}

before(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening') // and answers nothing until the node has started
  const issuer = `http://localhost:${server.address().port}` // another site than the node's 127.0.0.1
  const api = { listen: '127.0.0.1:0', tokens: write('tokens', 'the-token-of-an-admin admin'), oidc: { issuer, client_id: 'tenure', client_secret_file: write('secret', secret + '\n') } }
  write('token', 'the-token-of-an-admin')
  const config = write('node.yaml', JSON.stringify({ data_dir: dir + '/data', api }))
  node = spawn(tenure, ['run', '--config', config, '--company', company(buyer, person('ada'), person('bob'))], { stdio: ['ignore', 'ignore', 'pipe'] })
  ;[addr, browser] = await Promise.all([firstMatch(node.stderr, /msg=node_started.* api=(\S+)\s/), browse('--host-resolver-rules=MAP proxy.example 127.0.0.1', '--no-proxy-server')])
  serveProvider(issuer)
}, { timeout: patience })

after(async () => {
  await browser?.close()
  server.close().closeAllConnections()
  if (node) await terminate(node)
  rmSync(dir, { recursive: true, force: true, maxRetries: 5 })
})

const button = (page, name) => page.getByRole('button', { name, exact: true })
const door = (page) => button(page, 'Sign in with your company account')

async function open(address) {
  const page = await browser.newPage()
  page.setDefaultTimeout(patience)
  page.on('pageerror', (e) => { throw e })
  await page.goto(address)
  return page
}

async function signIn(page, name) {
  await door(page).click()
  await page.getByLabel('Name').fill(name)
  await page.keyboard.press('Enter')
}

test('an unverified address gets nothing, and neither does an answer to a sign-in that began elsewhere', async () => {
  const page = await open(addr + '/?code=stolen&state=other')
  await page.getByText('did not begin in this tab').waitFor()
  await door(page).waitFor()
  await accessible(page, 'signed out')
  await signIn(page, 'bob')
  await page.getByText('does not vouch for an e-mail address').waitFor()
})

test('a person signs in and answers her job; signing out and removing her role end her session', async () => {
  run('send', 'buyer', '--data', '{"text": "Which teapots shall I order?"}')
  const page = await open(addr + '/#jobs')
  await signIn(page, 'ada')
  await page.getByText('Which teapots shall I order?').first().waitFor()
  assert.equal(page.url(), addr + '/#jobs')
  assert.deepEqual(await page.locator('nav a, main a').allInnerTexts(), ['Conversations', 'Approvals'])
  await page.getByLabel('Your answer to buyer').fill('The blue ones')
  await button(page, 'Answer').click()
  const dialog = page.getByRole('dialog')
  await dialog.getByText('This would').waitFor()
  await button(dialog, 'Answer').click()
  await dialog.waitFor({ state: 'detached' })
  assert.match(run('job', 'ls', '--all', '-o', 'json'), /"by": ?"ada"/)

  await button(page, 'Sign out').click()
  await door(page).click() // the provider still knows her
  await button(page, 'Sign out').waitFor()
  await page.getByText('Live from').waitFor()
  run('company', 'apply', company(buyer, person('bob')), '--expected-revision', '1', '--reason', 'she has left')
  await door(page).waitFor()
})

test('under a name that the node does not know, the console says what to set', async () => {
  const page = await open(addr.replace('127.0.0.1', 'proxy.example'))
  await page.getByText('add it to api.hosts').waitFor()
})
