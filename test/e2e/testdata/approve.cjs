// usage: node approve.cjs ADDRESS TEXT
// Signs in to the console, and approves the one waiting call, whose arguments must show TEXT.
const { chromium } = require('playwright-core')

async function approve(address, text) {
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM,
    args: ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update', '--disable-sync'],
  })
  try {
    const page = await browser.newPage()
    page.setDefaultTimeout(90_000)
    await page.goto(address)
    const waiting = page.getByRole('region', { name: 'Waiting for you' })
    await waiting.getByText(text).first().waitFor()
    await waiting.getByRole('button', { name: 'Approve' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Approve' }).click()
    await waiting.getByText(text).first().waitFor({ state: 'detached' })
  } finally {
    await browser.close()
  }
}

approve(...process.argv.slice(2))
