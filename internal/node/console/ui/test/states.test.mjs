// What the console makes of answers that are hard to bring about. A real node serves it, and each test plays some answers.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { accessible, go, patience, reads, start } from './fleet.mjs'

let fleet, context, site

before(async () => {
  fleet = await start()
  const page = await fleet.open({ bypassCSP: true }) // the page must be safe without its policy, too
  ;[context, site] = [page.context(), new URL(page.url()).origin]
  await page.close()
  await context.addInitScript(() => { AbortSignal.timeout = () => new AbortController().signal }) // a test holds an answer back for as long as it needs
}, { timeout: patience })

after(() => fleet?.stop())

/**
 * open shows a screen to the caller ann. A query that has a key of answers gets that data, or what that function makes of
 * its variables. An Error is a refusal, and null is an answer that is lost.
 */
async function open(t, hash, answers, { role = 'OPERATE', seats = null, replay = false } = {}) {
  const page = await context.newPage()
  t.after(async () => { await page.unrouteAll({ behavior: 'ignoreErrors' }); await page.close() })
  page.setDefaultTimeout(patience)
  page.on('pageerror', (e) => { throw e })
  await page.route('**/graphql', async (route) => {
    const { query, variables } = route.request().postDataJSON()
    if (query.includes('caller {')) {
      const { data } = await (await route.fetch()).json()
      return route.fulfill({ json: { data: { ...data, caller: { name: 'ann', role, seats }, asOf: { ...data.asOf, ...(replay && { answeredBy: 'replay' }) } } } })
    }
    const answer = Object.entries(answers).find(([words]) => query.includes(words))?.[1]
    const data = typeof answer === 'function' ? await answer(variables) : answer
    if (!data) return data === null ? route.abort() : route.continue()
    return route.fulfill({ json: data instanceof Error ? { errors: [{ message: data.message, extensions: { code: 'FORBIDDEN' } }] } : { data } })
  })
  await page.goto(`${site}/#${hash}`)
  return page
}

/** held is an answer that comes when the test gives it. */
function held() {
  const asked = []
  let give
  return { asked, answer: (variables) => new Promise((resolve) => { asked.push(variables); give = resolve }), give: (data) => give(data) }
}

const asks = (page, words) => page.waitForRequest((r) => !!r.postData()?.includes(words))
const button = (within, name) => within.getByRole('button', { name, exact: true })
const marked = '<i>a</i> *b*' // as HTML or Markdown, it would read otherwise
const at = (minute) => new Date(Date.UTC(2020, 0, 1, 0, minute)).toISOString()
const pageOf = (nodes, hasNextPage = false) => ({ edges: nodes.map((node) => ({ node })), pageInfo: { hasNextPage, endCursor: 'next' } })
const mia = 'web:support:user:mia'
const hers = `conversations?handle=support&conversation=${mia}`
const taking = (more) => ({ job: 'job-1', person: 'ann', reason: null, waitingSince: null, returnsAt: null, ...more })
const status = (more) => ({
  handle: 'support', conversation: mia, eventId: null, customer: mia, customerName: 'Mia', channel: 'web', state: more?.taking ? 'WAITING' : 'DONE', delivery: null,
  at: at(0), question: 'Where is it?', summary: 'Soon.', mayReply: true, taking: null, lastTurn: '1', job: null, openKnown: true, unanswered: [], messages: [], turns: pageOf([]), ...more,
})
const one = (more) => ({ 'conversation(handle': () => ({ conversation: status(more) }) })
const list = (nodes, more) => ({ 'findConversations(': { findConversations: { ...pageOf(nodes, more), openKnown: true } } })
const said = (minute, author, more) => ({ id: `m${minute}`, eventId: `e${minute}`, author, from: 'ann', at: at(minute), text: `text ${minute}`, attachments: [], delivery: null, ...more })
const turn = (minute, { from = mia, type = 'task_assigned', reply = `reply ${minute}`, ...more } = {}) => ({
  position: String(minute), chains: [], type, from: [from], next: null, tokens: null, retries: [],
  messages: [{ id: `e${minute}`, type, from, at: at(minute), data: { text: `mail ${minute}` }, attachments: [] }],
  completion: { handle: 'support', eventIds: [`e${minute}`], at: at(minute), outcome: 'done', reply }, ...more,
})
const accepted = (underWay) => ({ done: { __typename: 'Accepted', underWay } })

/** messages waits until the conversation shows these: of each message its marks and its text. */
const messages = (page, want) => reads(() => page.locator('.message').evaluateAll((all) =>
  all.map((m) => [...m.querySelectorAll('.badge, p:not(.meta), dd')].map((e) => e.textContent).join(' | '))), want)

test('a conversation whose last reply may not have arrived is not shown as done', async (t) => {
  const rows = [null, 'DELIVERED', 'SENDING', 'FAILED', 'NOT_SENT', 'UNKNOWN'].map((delivery) => ({ delivery }))
  rows.push({ taking: taking() }, { taking: taking({ person: 'bob', waitingSince: at(0) }) })
  const page = await open(t, hers, { ...one({ delivery: 'FAILED' }), ...list(rows.map((more, i) => status({ conversation: `c${i}`, ...more }))) })
  await reads(() => page.locator('.rows li').evaluateAll((all) => all.map((row) => row.querySelector('.badge')?.textContent ?? '')),
    ['', '', 'Sending', 'Not delivered', 'Not delivered', 'Delivery not known', 'With you', 'Waiting for bob'])
  await reads(page.locator('.whose .badge'), ['Not delivered'])
})

test('each message says how far it came, and only the agent writes Markdown', async (t) => {
  const page = await open(t, hers, one({
    taking: taking({ reason: marked }),
    messages: [
      said(1, 'CUSTOMER', { text: marked, waitsForPerson: true }), said(2, 'OPERATOR'), said(3, 'COLLEAGUE'), said(4, 'AGENT', { text: '*b*', delivery: 'DELIVERED', why: 'a retry' }),
      said(5, 'PERSON', { text: marked, delivery: 'SENDING' }), said(6, 'PERSON', { delivery: 'FAILED', why: marked }), said(7, 'PERSON', { delivery: 'NOT_SENT' }),
      said(8, 'NOTICE', { delivery: 'UNKNOWN' }), said(9, 'PERSON', { fromName: marked }),
    ],
  }), { role: 'DECIDE' })
  await messages(page, [
    `waits for a person | ${marked}`, 'to the agent, not to the customer | text 2', 'to the agent, not to the customer | text 3', 'delivered | b',
    `not delivered yet | ${marked}`, `not delivered | text 6 | ${marked}`, 'not sent to the customer | text 7', 'delivery not known | text 8', 'delivery not known | text 9',
  ])
  await reads(page.locator('.reason bdi, .turn:last-child .handle'), [marked, marked])
})

test('turns and messages are shown together, each once', async (t) => {
  const page = await open(t, hers, one({
    taking: taking(), job: 'job-1',
    turns: pageOf([
      turn(8, { type: 'person_replied', reply: { by: 'ann', text: marked } }), turn(7, { reply: { order: marked } }), turn(6, { position: '0', reply: null }), turn(5, { from: 'ops' }),
      turn(4, { type: 'person_replied', reply: { by: 'ann', text: 'text 4' } }), turn(3, { next: 'job-1.1.reply' }), turn(1),
    ]),
    messages: [
      said(1, 'CUSTOMER'), said(1, 'AGENT', { id: 'r1', delivery: 'FAILED', why: 'it bounced' }), said(2, 'NOTICE', { eventId: 'e1', delivery: 'DELIVERED' }),
      said(4, 'PERSON', { delivery: 'DELIVERED' }), said(9, 'AGENT'), said(10, 'CUSTOMER'),
    ],
  }))
  await messages(page, [
    'mail 1', 'not delivered | reply 1 | it bounced', 'delivered | text 2', 'mail 3', 'delivered | text 4',
    'to the agent, not to the customer | mail 5', 'not sent to the customer | reply 5',
    'mail 6', 'No reply is on record for this step. A person may have answered, or the agent later.', 'mail 7', marked, `delivery not shown here | ${marked}`, 'text 10',
  ])
})

test('a page of turns has the messages of its time, and all that wait for a person', async (t) => {
  const page = await open(t, hers, one({ turns: pageOf([turn(3)], true), messages: [said(1, 'CUSTOMER'), said(2, 'CUSTOMER', { waitsForPerson: true }), said(4, 'CUSTOMER')] }))
  await messages(page, ['waits for a person | text 2', 'mail 3', 'reply 3', 'text 4'])
  await go(page, hers + '&before=next')
  await messages(page, ['waits for a person | text 2', 'mail 3', 'reply 3'])
})

test('an answer without a reply address is marked, unless a caller of the API reads it', async (t) => {
  const c = { turns: pageOf([turn(1)]), messages: [said(1, 'AGENT', { delivery: 'NOT_SENT' })] }
  const page = await open(t, hers, one(c))
  await messages(page, ['mail 1', 'not sent to the customer | reply 1'])
  Object.assign(c, { channel: 'api', customer: 'ops', lastTurn: '2', turns: pageOf([turn(1, { from: 'ops' })]) })
  await messages(page, ['mail 1', 'reply 1'])
})

const blocked = { 'senderBlock(': { senderBlock: { blocked: true, by: 'bob', at: at(0) } } }
for (const [who, caller, more, want] of [
  ['an operator', {}, {}, ['Blocked', 'Unblock', 'The agent answers.', 'Take over', 'Reply', 'Keep']],
  ['an operator who has it', {}, { taking: taking() }, ['Blocked', 'Unblock', 'With you. The agent is silent.', 'Give back', 'Reply']],
  ['an operator of some seats', { seats: ['support'] }, { mayReply: false }, ['The agent answers.', 'Take over']],
  ['an operator, for mail without a sender and a key', {}, { customer: 'ops', conversation: null, eventId: 'e1' }, []],
  ['a reader', { role: 'READ' }, {}, ['Blocked']],
  ['who may decide', { role: 'DECIDE' }, { taking: taking({ returnsAt: at(0) }) }, ['With you. Without a reply, the agent goes on', 'Reply']],
  ['a replay', { replay: true }, { taking: taking() }, ['With you. The agent is silent.']],
]) {
  test(`what a conversation offers to ${who}`, async (t) => {
    const page = await open(t, hers, { ...one(more), ...blocked }, caller)
    await page.getByRole('heading', { name: 'Mia' }).waitFor()
    await page.evaluate(() => new Promise((resolve) => { requestAnimationFrame(() => setTimeout(resolve)) })) // it has asked what it wants to know
    await page.evaluate(() => fetch('graphql', { method: 'POST', body: '{"query":"senderBlock("}' }).then((r) => r.text())) // and has been answered
    const offered = page.locator('.conversation .acts > *, .who-answers > *, .composer > :is(button, label)')
    await reads(async () => (await offered.allTextContents()).map((text) => text.trim().replace(/ at .*|(?<=^Keep).*/, '')), want)
  })
}

test('who may only decide is offered no filter and no other screen', async (t) => {
  const approval = { id: 'job-2', handle: 'support', kind: 'APPROVAL', state: 'ENDED', outcome: 'DENIED', tool: 'refund', exitCode: null, conversation: mia, eventIds: [], created: at(0), marks: [] }
  const seats = { seats: pageOf([{ handle: 'support', load: { channelError: 'cannot post' } }]) }
  const page = await open(t, 'conversations', { ...list([]), 'jobs(': { jobs: pageOf([approval]) }, 'channelError': seats }, { role: 'DECIDE' })
  await reads(page.locator('.desk > :not(.conversation)'), ['No conversation is with you.'])
  await reads(page.locator('nav > *'), ['Conversations', 'Approvals'])
  await go(page, 'fleet')
  await page.getByText('asked for approval').waitFor()
  assert.equal(await page.locator('main a').count(), 0)
})

test('while a reply is under way nothing else is sent, and one that is refused stays', async (t) => {
  const reply = held()
  const page = await open(t, hers, { ...one(), replyToConversation: reply.answer })
  const box = page.getByLabel('Your reply to the customer')
  await box.fill(' ')
  assert.equal(await button(page, 'Reply').isDisabled(), true)
  await box.press('Control+Enter')
  await box.fill('Hello')
  await box.press('Enter')
  await box.press('Control+Enter')
  await reads(() => Promise.all([box.isEditable(), button(page, 'Reply').isEnabled(), button(page, 'Take over').isEnabled(), reply.asked.length]), [false, false, false, 1])
  await box.press('Control+Enter')
  await asks(page, 'lastTurn job')
  reply.give({ done: { __typename: 'Refused', message: marked } })
  await reads(page.getByRole('alert'), [marked])
  assert.deepEqual([await box.inputValue(), reply.asked.map(({ text }) => text)], ['Hello\n', ['Hello\n']])
})

test('the same words keep their id, and the agent is kept only while it answers', async (t) => {
  const [c, sent] = [{}, []]
  const answers = [null, new Error('you may not'), null, accepted()]
  const page = await open(t, hers, { ...one(c), replyToConversation: (variables) => answers[sent.push(variables) - 1] })
  const box = page.getByLabel('Your reply to the customer')
  const reply = async (text) => {
    await box.fill('something else')
    await box.fill(text)
    await button(page, 'Reply').click()
  }
  await page.getByLabel('Keep the agent answering').check()
  await reply('one')
  await page.getByText('It is not known whether that worked').waitFor()
  await reply('one')
  await reads(page.getByRole('alert'), ['you may not'])
  c.taking = taking()
  await button(page, 'Give back').waitFor()
  await reply('two')
  await page.getByText('It is not known whether that worked').waitFor()
  await go(page, 'conversations?handle=support&conversation=other')
  c.conversation = 'other'
  await reads(() => box.inputValue(), '')
  await reply('three')
  await reads(() => box.inputValue(), '')
  assert.deepEqual(sent.map(({ id, keepAgent }) => [id === sent[0].id, keepAgent]), [[true, true], [true, true], [false, false], [false, false]])
})

test('what was under way is shown for as long as the conversation is taken', async (t) => {
  const c = {}
  const take = () => { c.taking = taking(); return accepted([{ text: marked }]) }
  const page = await open(t, hers, { ...one(c), takeConversation: take })
  await button(page, 'Take over').click()
  await reads(page.locator('.step-in li'), [marked])
  c.taking = null // by somebody else
  await reads(page.locator('.step-in li'), [])
})

test('a dialog to block stays what it was, and stays while it has to say how that went', async (t) => {
  const [now, block] = [held(), held()]
  const page = await open(t, hers, { ...one({ customerName: marked }), 'senderBlock(': now.answer, '{ blockSender': block.answer })
  await reads(() => now.asked.length, 1)
  await reads(page.locator('.conversation .acts > *'), [])
  now.give({ senderBlock: { blocked: false } })
  await button(page, 'Block').click()
  const dialog = page.getByRole('dialog')
  await button(dialog, 'Block').click()
  await reads(() => Promise.all([dialog.locator('button:disabled').count(), block.asked.length]), [2, 1])
  await go(page, hers + '&state=done')
  await page.locator('[aria-pressed=true]', { hasText: 'Done' }).waitFor()
  await page.keyboard.press('Escape')
  await dialog.waitFor()
  block.give(new Error('too many are blocked'))
  await reads(dialog.getByRole('alert'), ['too many are blocked'])
  await reads(() => now.asked.length, 2)
  now.give(blocked['senderBlock('])
  await page.getByText('Blocked', { exact: true }).waitFor()
  await reads(dialog.getByRole('heading'), [`Block ${marked}`])
  await go(page, hers)
  await dialog.waitFor({ state: 'detached' })
})

test('an erasure and its receipt outlast a change of screen', async (t) => {
  const erasure = held()
  const found = { erase: { id: '1', done: true, found: [], seats: [], shared: [], masked: [], unreached: [] } }
  const page = await open(t, hers, { ...one(), 'erase(': (variables) => (variables.dryRun ? found : erasure.answer(variables)) }, { role: 'ADMIN' })
  await button(page, 'Erase').click()
  await page.getByLabel('Reason').fill('request 7')
  await button(page, 'Erase for good').click()
  await reads(() => erasure.asked.length, 1)
  for (const [state, shown] of [['Done', 'Erasing'], ['Failed', 'Close']]) {
    await button(page, shown).waitFor()
    await go(page, `${hers}&state=${state}`)
    await page.locator('[aria-pressed=true]', { hasText: state }).waitFor()
    assert.equal(await page.getByRole('dialog').count(), 1, shown)
    erasure.give(found)
  }
})

test('the count at Home follows what a person does, and says when it is old', async (t) => {
  const count = held()
  const page = await open(t, hers, { ...one(), 'takeConversation': accepted(), '{ totalCount }': count.answer })
  for (const [i, [answer, shown]] of [[0, []], [120, ['120 waiting']], [null, ['? waiting']]].entries()) {
    await reads(() => count.asked.length, i + 1)
    count.give(answer === null ? null : { jobsForPeople: { totalCount: answer } })
    await reads(page.locator('.top .count'), shown)
    await button(page, 'Take over').click() // after which it asks again
  }
})

test('Home says who waits for a person, and what it does not know of that', async (t) => {
  const job = (id, state) => ({ id, handle: 'support', kind: 'CONVERSATION', state, to: 'ann', brief: marked, conversation: mia, created: at(0) })
  const waits = status({ taking: taking({ waitingSince: at(0) }), question: marked })
  const answers = {
    ...list([waits, status({ taking: taking() }), status({ state: 'WAITING' })], true), ...one(waits), 'mayDecide': { jobsForPeople: pageOf([job('job-1', 'WAITING'), job('job-2', 'ENDED'), job('job-3', 'STUCK')]) },
    'kind state queued to }': { jobs: pageOf([job('job-1', 'WAITING')]) },
    'turns(': { turns: pageOf([turn(2, { type: 'person_replied', reply: { by: 'ann', text: 'Today.' } }), turn(1, { next: 'job-1.1.reply' })]) },
  }
  const page = await open(t, 'home', answers)
  const region = (name) => page.getByRole('region', { name, exact: true })
  await reads(region('Waiting for you').locator('.verbatim'), [marked, marked])
  await reads(() => Promise.all([page.getByText('was with').count(), button(page, 'Retry job').count()]), [2, 1])
  await region('Seats').getByRole('listitem').filter({ hasText: /^support.*idle/ }).waitFor()
  await reads(region('Latest turns').getByRole('link', { name: /Today|reply|Asked/ }), ['ann replied: Today.'])
  const figures = async () => (await region('Conversations now').locator('dd').allTextContents()).slice(2).map((text) => text.replace(/\d+ [a-z][^+]*/, 'long'))
  await reads(figures, ['2+', 'long+'])
  await region('Seats').getByRole('listitem').filter({ hasText: /^writer.*Longest waitnot known/ }).waitFor()
  answers['findConversations('] = null
  await reads(figures, ['not known', 'not known'])
})

test('a timer and questions to seats wait for no person', async (t) => {
  const job = (id, kind, more) => ({ id, kind, handle: 'support', state: 'WAITING', to: null, conversation: mia, eventIds: [], created: at(0), exitCode: null, questions: [], ...more })
  const questions = [{ to: 'a', question: marked, replyText: '"It is 42."' }, { to: 'b', question: 'How?', failed: 'it broke' }, { to: 'c', question: 'When?' }]
  const jobs = pageOf([job('job-1', 'TIMER', { due: at(30), mayDecide: true }), job('job-2', 'QUESTIONS', { questions })])
  const page = await open(t, 'jobs', { 'jobs(handle': { jobs } })
  await reads(async () => (await page.locator('.job .badge.plain').allTextContents()).map((text) => text.replace(/until .*:30:00/, 'until then')), ['waits until then', 'waits for other seats'])
  await page.locator('summary', { hasText: 'Answer' }).click()
  await reads(page.locator('.job').last().locator('p:not(.meta)'), [marked, 'It is 42.', 'How?', 'it broke', 'When?', 'No answer yet.'])
  await reads(page.locator('.job .acts button'), ['Cancel job', 'End the wait', 'Cancel job'])

  await go(page, 'home')
  await page.getByRole('region', { name: 'Seats', exact: true }).getByRole('listitem').filter({ hasText: /^support.*waits for a time|^support.*waits until/ }).waitFor()
})

test('a request is a tree with costs, which an operator can cancel', async (t) => {
  const step = (handle, eventId, parent, usd, outcome, job = null) => ({ handle, eventId, parent, usd, outcome, job })
  const explainTurn = {
    turns: [
      step('support', 'e1', null, 1, 'suspended'), step('writer', 'q', 'e1', 0.5, 'running'), step('lead', 's', 'q', null, null),
      step('support', 'e2', 'e1', 0.25, 'suspended', { kind: 'approval', state: 'waiting', to: 'ada' }),
    ],
    cost: { usd: 1.75, unpricedTokens: 0, complete: false }, answer: { outcome: null }, gaps: [],
  }
  const answers = {
    ...one({ state: 'WORKING', turns: pageOf([turn(2), turn(1, { next: 'e2' })]) }), 'explainTurn(': () => ({ explainTurn }),
    'cancelWork(': { done: { __typename: 'Accepted', dryRun: { would: 'cancel it' } } },
  }
  const unfold = async (role) => {
    const page = await open(t, hers, answers, { role })
    await page.getByText('Turns and cost').click()
    await reads(() => page.locator('.request li').evaluateAll((all) => all.map((li) => [li.ariaLevel, ...[...li.children].map((e) => e.textContent)].join(' '))),
      ['1 support suspended $1.00', '2 writer running $0.50', '3 lead no result yet', '1 support waits for ada $0.25'])
    await page.getByText('Total: about $1.75').waitFor()
    return page
  }
  assert.equal(await button(await unfold('READ'), 'Cancel').count(), 0)

  const page = await unfold('OPERATE')
  await accessible(page, 'a request')
  await button(page, 'Stop').waitFor() // though no turn runs
  await button(page, 'Cancel').click()
  await page.getByLabel('Reason').fill('she has left')
  const sent = asks(page, 'dryRun: false')
  await button(page.getByRole('dialog'), 'Cancel').click()
  assert.match((await sent).postDataJSON().query, /cancelWork\(handle: "support", eventId: "e1", dryRun: false, reason: "she has left"\)/)

  Object.assign(explainTurn, { turns: [step('support', 'e1', null, 1, 'stopped')], answer: { outcome: 'stopped' } })
  await reads(page.locator('.request button'), [])
})

test('the fleet shows slots for sandboxes, and never takes unknown ones for none', async (t) => {
  const [{ id: node }] = JSON.parse(fleet.tenure('fleet', '-o', 'json')).nodes
  const host = { node, closed: null, slots: 3, free: 1, jobs: [{ id: 'job-1', handle: 'dev' }, { id: 'job-2', handle: 'dev' }] }
  let sandboxes = { queued: 4, hosts: [host] }
  const page = await open(t, 'fleet', { 'sandboxes {': () => sandboxes && { fleet: { sandboxes } } })
  const shown = page.locator('.slots')
  await reads(shown, ['4 jobs are queued.', '1 of 3 slots free. Sandboxes running: 2 of dev.'])
  sandboxes = { queued: 0, hosts: [{ node, closed: null, slots: null, free: null, jobs: null }] }
  await reads(shown, ['Its sandboxes and slots are not known.'])
  sandboxes = { queued: 0, hosts: [{ ...host, closed: 'draining', free: 0 }] }
  await reads(shown, ['It takes no new sandbox. Sandboxes still running: 2 of dev.'])
  sandboxes = null
  await reads(shown, ['It is not known how many jobs are queued.', 'Its sandboxes and slots are not known.'])
})

test('a job that waits for one of the slots says why, and does not seem to run', async (t) => {
  const job = { id: 'job-1', handle: 'dev', kind: 'SANDBOX', state: 'RUNNING', queued: true, why: 'waits for room: a: cordoned', exitCode: null, eventIds: [], created: at(0) }
  const page = await open(t, 'jobs?job=job-1', { 'job(id': { job } })
  await reads(page.locator('.job .badge'), ['queued'])
  await reads(page.locator('.job .verbatim').first(), [job.why]) // the note on its steps follows
})
