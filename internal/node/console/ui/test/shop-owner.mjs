// usage: node shop-owner.mjs LINK TEXT...
// The shop's owner opens the link of her e-mail on a phone, reads each TEXT, and approves. `make ci-full ONLY=shop` runs this.
import assert from 'node:assert/strict'
import { accessible, browse, patience } from './fleet.mjs'

const [link, ...texts] = process.argv.slice(2)
const width = 360
const browser = await browse()
try {
  const page = await browser.newPage({ viewport: { width, height: 680 }, hasTouch: true, isMobile: true, deviceScaleFactor: 2 })
  page.setDefaultTimeout(patience)
  const shot = (name) => process.env.SHOTS && page.screenshot({ path: `${process.env.SHOTS}/shop-${name}.png`, fullPage: true })

  // While the servers elect leaders, a page may ask her to try again.
  const deadline = Date.now() + patience
  const untilServed = async (request) => {
    let response
    do response = await request()
    while (response.status() === 503 && Date.now() < deadline)
    assert.equal(response.status(), 200, await page.innerText('main'))
  }

  await untilServed(() => page.goto(link))
  const shown = await page.innerText('main')
  for (const text of texts) assert.ok(shown.includes(text), `the page lacks ${text}:\n${shown}`)
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, 'the page is wider than the phone')
  await accessible(page, 'approval')
  await shot('approval')

  const approve = page.getByRole('button', { name: 'Approve' })
  await untilServed(async () => {
    if (!await approve.isVisible()) await untilServed(() => page.goto(link))
    if (!await approve.isVisible()) return page.goto(link) // the last tap has counted
    const [response] = await Promise.all([page.waitForNavigation(), approve.tap()])
    return response
  })
  assert.match(await page.innerText('h1'), /approved/i)
  await shot('approved')
} finally {
  await browser.close()
}
