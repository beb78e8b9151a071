import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { Choice, chosen, Filter, param } from './filters'
import { Unseen } from './list'
import { link, note } from './place'
import type { Usage } from './schema'
import { amount, type Period, periods, type Spending, toneOf, Totals, type Unit, units, used, useSpending } from './spending'
import { count } from './words'

const byDay = gql`query($handle: ID) { usageByDay(handle: $handle, days: 31) { handle from timezone usd tokens turns caps { usd tokens turns } } }`
const ofDay = gql`query($at: Time, $first: Int) { topUsage(at: $at, first: $first) { handle from timezone usd tokens turns unpricedTokens caps { usd tokens turns } } }`

const maxSeats = 50

const dayOf = (u: Usage): string => new Date(u.from).toLocaleDateString('en', { month: 'short', day: 'numeric', timeZone: u.timezone })

export function UsageScreen(): JSX.Element {
  const [handle, unit, day] = [param('handle'), chosen('unit', units), param('day')]
  const { got, why } = useSpending(maxSeats, handle)
  const series = useAnswer<{ usageByDay: Usage[] }>(byDay, { handle }, 5000)
  const days = series.got?.usageByDay
  const month = got?.month[0]
  const unpriced = !!month?.unpricedTokens && !month.usd
  useEffect(() => { if (unpriced && !param('unit')) note('unit', 'tokens') }, [unpriced])
  return (
    <div class="sheet wide stack">
      <div class="toolbar"><h2>Usage of {handle ?? 'the company'}</h2><Choice name="unit" label="Unit" options={units} /><Filter name="handle" label="Seat" /></div>
      <Unseen why={why ?? series.why} old={!!got} />
      {!got && !why && <p class="soft">Loading</p>}
      {got && <div class="card"><Totals spending={got} /></div>}
      {got && <Reflection spending={got} />}
      {got && days && (
        <div class="charts">
          <Chart title="By day" days={days} unit={unit} cap={got.day[0].caps[unit]} />
          {(['week', 'month'] as const).filter((p) => p === 'month' || got[p][0].caps[unit] !== null).map((p) => (
            <Chart title={`${periods[p]}, running total`} days={days.filter((d) => Date.parse(d.from) >= Date.parse(got[p][0].from))} unit={unit} cap={got[p][0].caps[unit]} running />
          ))}
        </div>
      )}
      {got && !handle && (day ? <OneDay at={day} /> : (
        <section>
          <div class="toolbar"><h3>By seat</h3><Choice name="period" label="Period" options={periods} /></div>
          <Seats rows={got[chosen('period', periods)]} />
        </section>
      ))}
      {month && (
        <p class="meta">
          Costs are estimates, and days are in {month.timezone}. A program without a cap is counted only when it reports usage.
          {month.unpricedTokens > 0 && ` Without a price this month: ${count(month.unpricedTokens, 'token')}.`}
          {month.unreported > 0 && ` Without final figures: ${count(month.unreported, 'attempt')}.`}
        </p>
      )}
    </div>
  )
}

function reflected({ reflection: r }: Usage): string {
  if (!r) return 'not known'
  const tokens = `${r.unreported ? 'at least ' : ''}${amount(r.tokens, 'tokens')} tokens`
  return r.usd ? `${r.unpricedTokens || r.unreported ? 'over ' : ''}${amount(r.usd, 'usd')} (${tokens})` : tokens
}

/** Reflection shows the part of the totals that went into learning from turns, which a seat also does while it is idle. */
function Reflection({ spending }: { spending: Spending }): JSX.Element {
  const parts = (Object.keys(periods) as Period[]).map((p) => `${reflected(spending[p][0])} ${periods[p].toLowerCase()}`)
  return <p class="soft">Of that, for reflection: {parts.join(', ')}.</p>
}

function Chart({ title, days, unit, cap, running }: { title: string; days: Usage[]; unit: Unit; cap: number | null; running?: boolean }): JSX.Element {
  let sum = 0
  const values = days.map((d) => (running ? (sum += d[unit]) : d[unit]))
  const highest = 1.1 * Math.max(...values, cap ?? 0) || 1
  const step = Math.max(2 * 10 ** Math.floor(Math.log10(highest / 4)), unit === 'usd' ? 0.02 : 2) // half of the top is round too
  const top = Math.ceil(highest / step) * step
  const percent = (n: number): string => `${100 * n / top}%`
  return (
    <figure class="card chart" aria-label={title}>
      <figcaption>{title}</figcaption>
      <div class="plot">
        {[0, top / 2, top].map((n) => <div class="rule" style={{ bottom: percent(n) }}><span>{amount(n, unit)}</span></div>)}
        {days.map((d, i) => {
          const label = `${dayOf(d)}: ${amount(values[i], unit)}`
          return <button aria-label={label} title={label} disabled={!(d.turns || d.tokens) || !!d.handle} onClick={() => note('day', d.from)}><i class={toneOf(values[i], cap)} style={{ height: values[i] ? `max(2px, ${percent(values[i])})` : 0 }} /></button>
        })}
        {cap !== null && <div class="rule limit" style={{ bottom: percent(cap) }}><span>Cap {amount(cap, unit)}</span></div>}
      </div>
      <p class="line meta">{[...new Set([days[0], days[days.length >> 1], days.at(-1)])].map((d) => d && <span>{dayOf(d)}</span>)}</p>
    </figure>
  )
}

function OneDay({ at }: { at: string }): JSX.Element {
  const { got, why } = useAnswer<{ topUsage: Usage[] }>(ofDay, { at, first: maxSeats }, 5000)
  return (
    <section>
      <div class="toolbar"><h3>By seat{got && ` on ${dayOf(got.topUsage[0])}`}</h3><button onClick={() => note('day', null)}>Back to now</button></div>
      <Unseen why={why} old={!!got} />
      {got && <Seats rows={got.topUsage} />}
    </section>
  )
}

function Seats({ rows: [, ...rows] }: { rows: Usage[] }): JSX.Element {
  const charted = chosen('unit', units)
  const most = Math.max(...rows.map((u) => u[charted])) || 1
  const cell = (u: Usage, unit: Unit): JSX.Element => {
    const cap = u.caps[unit]
    return <td><span class={toneOf(u[unit], cap)}>{used(u, unit)}</span>{cap !== null && <span class="soft"> of {amount(cap, unit)}</span>}</td>
  }
  return (
    <div class="card">
      <table class="figures" aria-label="Usage by seat">
        <thead><tr><th>Seat</th><td class="roomy share" />{Object.values(units).map((title) => <th>{title}</th>)}</tr></thead>
        <tbody>
          {rows.map((u) => (
            <tr>
              <td><a class="handle" href={link('usage', { handle: u.handle!, unit: charted })}>{u.handle}</a></td>
              <td class="roomy share"><div class="meter" style={{ width: `${100 * u[charted] / most}%` }}><i class={toneOf(u[charted], u.caps[charted])} /></div></td>
              {(Object.keys(units) as Unit[]).map((unit) => cell(u, unit))}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length === maxSeats && <p class="meta">These are the {maxSeats} seats that are nearest to a cap or used most. Find others by name.</p>}
    </div>
  )
}
