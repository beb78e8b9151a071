// A node behind real nginx and Caddy with TLS, configured by examples/proxy. `make interop ONLY=proxies` runs this.
// NODE_LOG=1 shows the node's log.
import assert from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import https from 'node:https'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { after, before, describe, test } from 'node:test'
import { browse, firstMatch, patience, tenure, terminate, until } from './fleet.mjs'

const name = 'tenure.shop.example' // the browser maps it to 127.0.0.1
const token = 'a-token-for-this-test'
const here = (path) => new URL(path, import.meta.url).pathname
const example = (path) => here('../../../../../examples/' + path)

/** sample returns a file of examples/proxy with each key of changes replaced by its value. */
function sample(file, changes) {
  let content = readFileSync(example('proxy/' + file), 'utf8')
  for (const [from, to] of Object.entries(changes)) {
    assert.ok(content.includes(from), `${file} lacks ${from}`)
    content = content.replaceAll(from, to)
  }
  return content
}

/** Each of proxies writes its files, and returns its command. What surrounds a sample keeps it within dir and loopback. */
const proxies = {
  nginx(dir, port, changes) {
    writeFileSync(dir + '/tenure.conf', sample('nginx.conf', { ...changes, 'listen 443': `listen 127.0.0.1:${port}`, '[::]:443': `127.0.0.2:${port}` }))
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${dir}/${kind};`).join(' ')
    writeFileSync(dir + '/nginx.conf', `daemon off; pid ${dir}/pid; events {} http { access_log ${dir}/access.log; ${temporary} include ${dir}/tenure.conf; }`)
    return ['nginx', '-p', dir, '-e', 'stderr', '-c', dir + '/nginx.conf']
  },
  caddy(dir, port, changes) {
    const options = ['admin off', 'auto_https off', 'ocsp_stapling off', 'skip_install_trust', 'default_bind 127.0.0.1']
    writeFileSync(dir + '/Caddyfile', `{\n${options.join('\n')}\n}\n` + sample('Caddyfile', { ...changes, [name]: `https://${name}:${port}`, '# tls ': 'tls ' }))
    return ['caddy', 'run', '--config', dir + '/Caddyfile', '--adapter', 'caddyfile']
  },
}

async function listen(server) {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return server.address().port
}

async function freePort() {
  const server = createServer()
  const port = await listen(server)
  await once(server.close(), 'close')
  return port
}

/** smtpServer accepts every message, and adds it to messages without its quoted-printable line breaks. */
const smtpServer = (messages) => createServer((socket) => {
  let message = null
  const say = (line) => socket.write(line + '\r\n')
  say('220 ready')
  createInterface({ input: socket, crlfDelay: Infinity }).on('error', () => socket.destroy()).on('line', (line) => {
    if (message === null) {
      const verb = line.slice(0, 4).toUpperCase()
      say({ EHLO: '250-hello\r\n250 AUTH PLAIN', AUTH: '235 ok', DATA: '354 go on', QUIT: '221 bye' }[verb] ?? '250 ok')
      if (verb === 'DATA') message = ''
    } else if (line === '.') {
      messages.push(message.replaceAll('=\n', ''))
      message = null
      say('250 ok')
    } else {
      message += line + '\n'
    }
  })
})

for (const [proxy, configure] of Object.entries(proxies)) describe(proxy, () => {
  const dir = mkdtempSync(`${tmpdir()}/tenure-${proxy}-`)
  const messages = []
  const smtp = smtpServer(messages)
  const imap = createServer((socket) => socket.destroy()) // the seat only sends
  const provider = http.createServer((request, response) => {
    const issuer = 'http://' + request.headers.host
    response.setHeader('Content-Type', 'application/json').end(JSON.stringify({ issuer, authorization_endpoint: issuer + '/auth' }))
  })
  const agent = new https.Agent({ keepAlive: true, maxSockets: 2 })
  const children = []
  let browser, port, origin, api

  function write(file, content) {
    writeFileSync(`${dir}/${file}`, content, { mode: 0o600 })
    return `${dir}/${file}`
  }

  const run = (...args) => execFileSync(tenure, ['--addr', api, '--token-file', dir + '/token', ...args], { timeout: patience }).toString().trim()

  /** call makes a request through the proxy, and checks its certificate. */
  async function call(path, { body, headers, localAddress } = {}) {
    const request = https.request({
      host: '127.0.0.1', port, path, localAddress, servername: name, ca: readFileSync(dir + '/fullchain.pem'), agent, method: body ? 'POST' : 'GET',
      headers: { Host: `${name}:${port}`, 'Content-Type': 'application/json', ...headers },
    })
    const [response] = await once(request.end(JSON.stringify(body)), 'response')
    return { status: response.statusCode, text: await text(response) }
  }

  async function newPage(t) {
    const page = await (await browser.newContext({ ignoreHTTPSErrors: true })).newPage()
    t.after(() => page.close())
    page.setDefaultTimeout(patience)
    page.on('pageerror', (e) => { throw e })
    return page
  }

  async function startNode() {
    mkdirSync(dir + '/secrets')
    write('secrets/mailbox', 'a password')
    const account = { address: 'support@shop.example', imap: `imap://127.0.0.1:${await listen(imap)}`, smtp: `smtp://127.0.0.1:${await listen(smtp)}`, password: 'mailbox', allow: ['@shop.example'] }
    const bounded = { memory: { scope: 'sender' }, budget: { turns: { day: 100 } } }
    const company = {
      company: { name: 'Shop', url: origin, notices_from: 'refunds' },
      servers: { shop: { command: [example('refund/shop.sh')] } },
      roles: [
        { handle: 'ada', kind: 'human', email: 'ada@shop.example' },
        { handle: 'refunds', runner: { exec: [example('refund/agent.sh')] }, servers: ['shop'], supervisor: 'ada', approve: ['shop__refund'], email_account: account, ...bounded },
        { handle: 'support', runner: { exec: [process.execPath, here('chat-agent.mjs'), dir + '/go'] }, web: { title: 'Support' }, ...bounded },
      ],
    }
    // The proxy's name is only in company.url.
    const config = write('node.yaml', sample('node.yaml', { ':8420': ':0', ':8430': ':0', [name]: 'other.shop.example' }))
    write('token', token)
    const node = spawn(tenure, [
      'run', '--config', config, '--company', write('company.yaml', JSON.stringify(company)), '--data-dir', dir + '/data', '--secrets-dir', dir + '/secrets',
      '--confine-except', 'support', // its agent waits for a file in dir
      '--api-tokens', write('tokens', `${token} admin`), '--api-oidc-issuer', `http://127.0.0.1:${await listen(provider)}`, '--api-oidc-client-id', 'tenure',
      '--api-oidc-client-secret-file', write('secret', 'the-secret-of-the-console'),
    ], { stdio: ['ignore', 'ignore', 'pipe'] })
    children.push(node)
    if (process.env.NODE_LOG) node.stderr.pipe(process.stderr)
    return Promise.all([firstMatch(node.stderr, /msg=node_started.* api=(\S+)\s/), firstMatch(node.stderr, /msg=hooks_listening.* addr=(\S+)\s/)])
  }

  before(async () => {
    chmodSync(dir, 0o711) // under root, the workers of nginx are another user
    execFileSync('openssl', [
      'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '1', '-subj', '/CN=' + name, '-addext', 'subjectAltName=DNS:' + name,
      '-keyout', dir + '/key.pem', '-out', dir + '/fullchain.pem',
    ], { stdio: 'pipe' })
    port = await freePort()
    origin = `https://${name}:${port}`
    const addresses = await startNode()
    api = addresses[0]
    const [program, ...args] = configure(dir, port, { '127.0.0.1:8420': new URL(api).host, '127.0.0.1:8430': addresses[1], '/etc/ssl/tenure': dir })
    const child = spawn(program, args, { env: { PATH: process.env.PATH, HOME: dir }, stdio: ['ignore', 'ignore', 'pipe'] })
    children.push(child)
    const log = text(child.stderr)
    await until(async () => {
      if (child.exitCode !== null) throw new Error(await log)
      return call('/ready').catch(() => null)
    })
    await until(async () => (await call('/ready')).status === 200)
    browser = await browse(`--host-resolver-rules=MAP ${name} 127.0.0.1, MAP * ~NOTFOUND`, '--no-proxy-server')
  }, { timeout: 3 * patience })

  after(async () => {
    agent.destroy()
    await browser?.close()
    await Promise.all(children.map(terminate))
    for (const server of [smtp, imap, provider]) server.close()
    rmSync(dir, { recursive: true, force: true, maxRetries: 5 })
  })

  test('the console signs in with a secure cookie, and gets events over its WebSocket', async (t) => {
    const page = await newPage(t)
    const [socket] = await Promise.all([page.waitForEvent('websocket'), page.goto(run('open').replace(api, origin))])
    await page.getByText('Live from').waitFor()
    assert.equal(socket.url(), `wss://${name}:${port}/graphql`)
    const event = socket.waitForEvent('framereceived', { predicate: ({ payload }) => payload.includes('paused'), timeout: patience })
    run('seat', 'pause', 'support', '--reason', 'a test')
    run('seat', 'resume', 'support', '--reason', 'a test')
    await event
    assert.deepEqual((await page.context().cookies()).map((cookie) => cookie.secure), [true])
  })

  test('the web chat shows a reply while it is written, and takes a large file', async (t) => {
    const page = await newPage(t)
    await page.goto(origin + '/chat/support')
    const shows = (words) => page.getByRole('log').getByText(words).waitFor()
    const send = () => page.getByRole('button', { name: 'Send', exact: true }).click()
    await page.getByRole('textbox').fill('Where is my order?')
    await send()
    await page.getByText('left our warehouse').waitFor()
    write('go', '') // only now does the agent finish
    await shows('It should arrive on Friday.')
    await page.locator('input[type=file]').setInputFiles({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.alloc(3_000_000, 'a') })
    await send()
    await shows('I have 3000000 bytes.')
  })

  test('each visitor counts as her own address, whatever she claims', async () => {
    let claimed = 0
    const ask = async (localAddress) => (await call('/chat/support/settings', { localAddress, headers: { 'X-Forwarded-For': `192.0.2.${++claimed % 256}` } })).status
    const flood = () => Promise.all(Array.from({ length: 50 }, () => ask('127.0.0.3')))
    await until(async () => (await flood()).includes(429))
    assert.deepEqual(new Set(await Promise.all(Array.from({ length: 50 }, () => ask('127.0.0.4')))), new Set([200]))
  })

  test('the link in a notice approves a call', async (t) => {
    run('send', 'refunds', '--data', '{"text":"Order A-17 arrived broken."}')
    const link = await until(() => messages.join().match(/https:\S+\/decide\/[\w.-]+/)?.[0])
    const page = await newPage(t)
    await page.goto(link)
    await page.getByRole('button', { name: 'Approve' }).click()
    assert.match(run('job', 'wait', run('job', 'ls', '--all').match(/job-\S+/)[0]), /outcome +MADE/)
    if (proxy === 'nginx') assert.doesNotMatch(readFileSync(dir + '/access.log', 'utf8'), /decide/)
  })

  test('/v1, /mcp and signing in work, and the API needs its token', async () => {
    const headers = { Authorization: 'Bearer ' + token, Accept: 'application/json, text/event-stream' }
    const chat = await call('/v1/chat/completions', { headers, body: { model: 'support', stream: true, messages: [{ role: 'user', content: 'Good day' }] } })
    assert.match(chat.text, /Good day[^]*\[DONE]/)
    assert.match((await call('/mcp', { headers, body: { jsonrpc: '2.0', id: 1, method: 'tools/list' } })).text, /send_message/)
    const begun = await call('/sign-in', { headers: { Origin: origin }, body: { redirect: origin + '/' } })
    assert.equal(new URL(JSON.parse(begun.text).url).searchParams.get('redirect_uri'), origin + '/')
    for (const path of ['/v1/models', '/mcp', '/metrics', '/query/fleet']) assert.equal((await call(path)).status, 401, path)
  })

  test('the node takes the names of api.hosts, and no others', async () => {
    for (const [Host, want] of [['other.shop.example', 200], ['rebound.example', 403]]) {
      const [response] = await once(http.get(api + '/health', { headers: { Host }, agent: false }), 'response')
      assert.equal(response.resume().statusCode, want, Host)
    }
  })
})
