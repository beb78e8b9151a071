// As much of Gitea as a seat needs to turn the labelled issues of team/shop into pull requests. ada writes, and bot is the seat.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { buffer } from 'node:stream/consumers'

const [ada, bot] = [{ id: 1, login: 'ada' }, { id: 2, login: 'bot' }]
const label = { name: 'agent' }
const now = () => new Date().toISOString().replace(/\.\d+/, '')

/** startForge keeps its git repository in dir. */
export async function startForge(dir) {
  const env = { PATH: process.env.PATH, GIT_PROJECT_ROOT: dir, GIT_HTTP_EXPORT_ALL: '1', REMOTE_USER: 'bot', GIT_CONFIG_NOSYSTEM: '1' }
  const git = (...args) => execFileSync('git', ['-C', `${dir}/team/shop.git`, '-c', 'user.name=ada', '-c', 'user.email=ada@team.example', ...args], { env, input: '' }).toString().trim()
  execFileSync('git', ['init', '-q', '--bare', '-b', 'main', `${dir}/team/shop.git`], { env })
  git('update-ref', 'refs/heads/main', git('commit-tree', git('mktree'), '-m', 'Begin'))

  const [issues, pulls] = [[], []]
  const find = (number) => [...issues, ...pulls].find((i) => i.number === Number(number))
  let id = 100
  const thread = (user, more) => ({ number: issues.length + pulls.length + 1, state: 'open', user, created_at: now(), updated_at: now(), labels: [], comments: [], timeline: [], ...more })
  function comment(number, user, body) {
    const added = { id: ++id, user, body, created_at: now(), html_url: `${url}/issues/${number}#issuecomment-${id}` }
    find(number).comments.push(added)
    find(number).updated_at = now()
    return added
  }
  function addPull({ head, title }) {
    const side = (ref) => ({ ref, label: ref, sha: git('rev-parse', ref), repo: { id: 1 } })
    const pull = thread(bot, { title, head: side(head), base: side('main'), pull_request: {} })
    pulls.push(Object.assign(pull, { html_url: `${url}/pulls/${pull.number}` }))
    return pull
  }
  const routes = [
    [/^GET $/, () => ({ default_branch: 'main', permissions: { push: true } })],
    [/^GET \/labels$/, () => [label]],
    [/^GET \/assignees$/, () => [ada, bot]],
    [/^GET \/(teams|pulls\/\d+\/reviews)$/, () => []],
    [/^GET \/issues$/, (_, query) => (query.get('type') === 'pulls' ? pulls : issues)],
    [/^GET \/(?:issues|pulls)\/(\d+)$/, (number) => find(number)],
    [/^GET \/issues\/(\d+)\/timeline$/, (number) => find(number).timeline],
    [/^GET \/issues\/(\d+)\/comments$/, (number) => find(number).comments],
    [/^POST \/issues\/(\d+)\/comments$/, (number, _, { body }) => comment(number, bot, body)],
    [/^GET \/pulls$/, () => pulls],
    [/^GET \/pulls\/main\/(.+)$/, (branch) => pulls.find((p) => p.head.ref === branch)],
    [/^POST \/pulls$/, (_, __, asked) => addPull(asked)],
    [/^GET \/commits\/\w+\/status$/, () => ({ statuses: [] })],
  ]
  function answer(method, { pathname, searchParams }, body) {
    if (pathname === '/api/v1/user') return bot
    const asked = `${method} ${decodeURIComponent(pathname).replace('/api/v1/repos/team/shop', '')}`
    const [pattern, handle] = routes.find(([p]) => p.test(asked)) ?? []
    const found = handle?.(asked.match(pattern)[1], searchParams, body.length ? JSON.parse(body) : null)
    return Array.isArray(found) && Number(searchParams.get('page')) > 1 ? [] : found
  }
  async function serveGit({ method, headers }, { pathname, search }, body, response) {
    const backend = spawn('git', ['http-backend'], { env: {
      ...env, REQUEST_METHOD: method, PATH_INFO: pathname, QUERY_STRING: search.slice(1), CONTENT_TYPE: headers['content-type'],
      HTTP_CONTENT_ENCODING: headers['content-encoding'], GIT_PROTOCOL: headers['git-protocol'],
    } })
    backend.stdin.on('error', () => {}).end(body) // it need not read all of it
    const out = await buffer(backend.stdout)
    const end = out.indexOf('\r\n\r\n')
    response.setHeader('Content-Type', out.subarray(0, end).toString().match(/Content-Type: (.*)/)?.[1] ?? 'text/plain').end(out.subarray(end + 4))
  }
  const server = createServer(async (request, response) => {
    const [address, body] = [new URL(request.url, url), await buffer(request)]
    if (!address.pathname.startsWith('/api/')) return serveGit(request, address, body, response)
    const found = answer(request.method, address, body)
    response.writeHead(found ? 200 : 404, { 'Content-Type': 'application/json' }).end(JSON.stringify(found ?? {}))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const url = `http://127.0.0.1:${server.address().port}/team/shop`
  return {
    url,
    /** open labels a new issue, and returns its number. */
    open(title, body) {
      issues.push(thread(ada, { title, body, labels: [label], timeline: [{ id: ++id, type: 'label', body: '1', label, user: ada, created_at: now() }] }))
      return issues.at(-1).number
    },
    comment: (number, body) => comment(number, ada, body),
    stop: () => server.close().closeAllConnections(),
  }
}
