// Usage against caps.
import type { ComponentChildren, JSX } from 'preact'
import { type Answer, useAnswer } from './answer'
import { gql } from './api'
import type { Tone } from './badge'
import type { Usage } from './schema'
import { dollars } from './words'

const fields = `handle from until timezone usd tokens turns unpricedTokens unreported caps { usd tokens turns } reflection { tokens usd unpricedTokens unreported }`
const ofCompany = gql`query($first: Int) {
  day: topUsage(window: DAY, first: $first) { ${fields} } week: topUsage(window: WEEK, first: $first) { ${fields} } month: topUsage(window: MONTH, first: $first) { ${fields} }
}`
const ofSeat = gql`query($handle: ID) {
  day: usage(handle: $handle, window: DAY) { ${fields} } week: usage(handle: $handle, window: WEEK) { ${fields} } month: usage(handle: $handle, window: MONTH) { ${fields} }
}`

export const units = { usd: 'Cost', tokens: 'Tokens', turns: 'Turns' }
export const periods = { day: 'Today', week: 'This week', month: 'This month' }
export type Unit = keyof typeof units
export type Period = keyof typeof periods
export type Spending = Record<Period, Usage[]>

/** useSpending lists for each period the seat, or else the company and its first seats. */
export const useSpending = (first: number, handle?: string | null): Answer<Spending> => useAnswer(handle ? ofSeat : ofCompany, handle ? { handle } : { first }, 5000)

const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 })

export const amount = (n: number, unit: Unit): string => (unit === 'usd' ? dollars(n) : compact.format(n))

/** used does not let tokens without a price pass for free. */
export const used = (u: Usage, unit: Unit): string => (unit !== 'usd' || !u.unpricedTokens ? amount(u[unit], unit) : u.usd ? `over ${dollars(u.usd)}` : 'no price')

export const toneOf = (n: number, cap: number | null): Tone => (cap === null || n < 0.8 * cap ? 'plain' : n < cap ? 'waits' : 'bad')

export function Totals({ spending }: { spending: Spending }): JSX.Element {
  return (
    <dl class="totals">
      {(Object.keys(periods) as Period[]).map((period) => {
        const [u] = spending[period]
        return <div><dt>{periods[period]}</dt><dd><b>{used(u, 'usd')}</b>{amount(u.tokens, 'tokens')} tokens</dd></div>
      })}
    </dl>
  )
}

/** Caps shows the fullest caps first. */
export function Caps({ spending, most }: { spending: Spending; most: number }): ComponentChildren {
  const caps = (Object.keys(periods) as Period[]).flatMap((period) => spending[period].flatMap((u) => (Object.keys(units) as Unit[]).flatMap((unit) => {
    const cap = u.caps[unit]
    return cap === null ? [] : [{ u, unit, cap, share: cap ? Math.min(1, u[unit] / cap) : 1, name: `${u.handle ?? 'Company'}, ${periods[period].toLowerCase()}` }]
  })))
  return caps.toSorted((a, b) => b.share - a.share).slice(0, most).map(({ u, unit, cap, share, name }) => (
    <div class="cap">
      <p class="line"><span>{name}</span><span class="soft">{used(u, unit)} of {amount(cap, unit)}{unit !== 'usd' && ` ${unit}`}</span></p>
      <div class="meter" role="meter" aria-label={`${name}: ${units[unit]}`} aria-valuenow={Math.floor(100 * share)}><i class={toneOf(u[unit], cap)} style={{ width: `${100 * share}%` }} /></div>
    </div>
  ))
}
