// The conversation and the job of an issue. There is no forge: no node holds the seat dev, and the job and its pull request
// are added to the node's answers. With SCREENSHOTS=DIR, a picture is saved there.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { after, before, test } from 'node:test'
import { accessible, go, patience, start } from './fleet.mjs'

const dir = mkdtempSync(tmpdir() + '/tenure-repository-')
const url = 'https://git.example/team/shop'
const key = 'team/shop#12'
const job = {
  id: 'job-1', handle: 'dev', kind: 'SANDBOX', state: 'RUNNING', brief: 'Round the total to cents.', conversation: key, eventIds: [], exitCode: 0,
  created: new Date().toISOString(), issueUrl: `${url}/issues/12`, pullRequestUrl: `${url}/pulls/13`,
  push: { branch: 'tenure/dev/12', startCommit: 'a1'.repeat(20), commit: 'b2'.repeat(20), publishing: true, pushed: true },
}
let fleet

before(async () => {
  writeFileSync(dir + '/company.yaml', JSON.stringify({
    company: { name: 'Northwind' },
    roles: [{ handle: 'echo', runner: { echo: {} } }, {
      handle: 'dev', placement: { node: 'absent' }, runner: { sandbox: {} }, confine: 'bwrap', network: 'none', sandbox: { command: ['true'] },
      repository: { url, api: 'gitea', token: 'forge', label: 'agent' },
    }],
  }))
  fleet = await start('--company', dir + '/company.yaml')
  fleet.screen = 'conversations?channel=repository'
}, { timeout: patience })

after(async () => {
  await fleet?.stop()
  rmSync(dir, { recursive: true, force: true })
})

const write = (seat, login, conversation, ...flags) =>
  fleet.tenure('send', seat, '--data', JSON.stringify({ text: job.brief }), '--from', `repository:${login}`, '--conversation', conversation, ...flags)

async function withJob(route) {
  const json = await (await route.fetch()).json()
  const { data } = json
  if (data?.conversation?.issueUrl) Object.assign(data.conversation, { job: job.id, pullRequestUrl: job.pullRequestUrl })
  if (data?.job === null) data.job = job
  await route.fulfill({ json })
}

test('a conversation and its job link to the issue and the pull request', async () => {
  write('dev', 'ada', key)
  const page = await fleet.open({ viewport: { width: 1280, height: 720 } })
  const link = (name) => page.getByRole('link', { name, exact: true }).first()
  await page.locator('.rows').getByRole('link', { name: key }).click()
  await page.reload()
  assert.equal(await link('Issue #12').getAttribute('href'), job.issueUrl)
  assert.equal(await link(/Pull request/).count(), 0)
  assert.match(fleet.tenure('conversation', 'show', 'dev', key), /channel +repository\n.*issue +https:\S+\/issues\/12\n/s)

  await page.route('**/graphql', withJob)
  await go(page, 'jobs?job=job-1')
  for (const text of ['publishing', 'tenure/dev/12', 'from a1a1a1a1a1 to b2b2b2b2b2, pushed']) await page.getByText(text).waitFor()
  assert.equal(await link('Pull request #13').getAttribute('href'), job.pullRequestUrl)

  await page.goBack()
  await page.getByRole('log', { name: 'Messages' }).getByText('tenure/dev/12').waitFor()
  assert.equal(await page.locator('.whose').getByText('Pull request #13').getAttribute('href'), job.pullRequestUrl)
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/repository.png` })
  await accessible(page, 'an issue')
  await page.unrouteAll({ behavior: 'wait' })
  await page.close()
})

test('a caller cannot reply to an issue', () => {
  assert.throws(() => write('echo', 'ada', key, '--reply-to', `repository:${key}`), /callback:/)
})

test('an issue is erased by its key, or by its writer', () => {
  for (const [login, n] of [['bob', 2], ['bob', 23], ['eve', 3]]) write('echo', login, `team/shop#${n}`, '--wait')
  for (const subject of [['--conversation', 'team/shop#2'], ['--sender', 'repository:eve']]) fleet.tenure('erase', ...subject, '--reason', 'asked', '--yes')
  assert.deepEqual(fleet.tenure('conversation', 'ls', 'echo', '--channel', 'repository').match(/team\S+/g), ['team/shop#23'])
})
