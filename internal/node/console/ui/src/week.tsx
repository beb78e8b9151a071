// The last seven days, as a table with a bar in each cell.
import type { JSX } from 'preact'
import { gql } from './api'
import { features } from './fleet'
import { link } from './place'
import type { Day, Features } from './schema'
import { amount, used } from './spending'

export const weekQuery = gql`query { week { conversations escalations failedCalls badMarks pullRequests failedRuns usage { from timezone usd unpricedTokens } } }`

/** A Series is left out if the company lacks what it needs, unless it has counted something. */
interface Series { name: string; of: (d: Day) => number | null; needs?: (uses: Features) => boolean; where?: string; tone?: string; text?: (d: Day) => string }

const series: Series[] = [
  { name: 'Conversations', of: (d) => d.conversations },
  { name: 'Pull requests', of: (d) => d.pullRequests, needs: (uses) => uses.repositories },
  { name: 'Failed runs', of: (d) => d.failedRuns, needs: (uses) => uses.sandboxRunners.length > 0, where: link('conversations', { state: 'failed' }), tone: 'bad' },
  { name: 'Escalations', of: (d) => d.escalations, needs: (uses) => uses.escalations },
  { name: 'Failed calls', of: (d) => d.failedCalls, needs: (uses) => uses.servers, where: link('conversations', { flags: 'failed' }), tone: 'bad' },
  { name: 'Bad ratings', of: (d) => d.badMarks, needs: (uses) => uses.webChat, where: link('conversations', { flags: 'flagged' }), tone: 'bad' },
  { name: 'Cost', of: (d) => d.usage.usd, where: link('usage'), text: costOf },
]

/** costOf leaves out the cents where they would not fit a phone. */
function costOf({ usage }: Day): string {
  const short = !usage.unpricedTokens && (usage.usd === 0 || usage.usd >= 10)
  return short ? `$${amount(Math.round(usage.usd), 'turns')}` : used(usage, 'usd')
}

const weekday = ({ usage }: Day): string => new Date(usage.from).toLocaleDateString('en', { weekday: 'short', timeZone: usage.timezone })

export function Week({ days }: { days: Day[] }): JSX.Element {
  const uses = features.value
  const shown = series.filter((s) => !uses || !s.needs || s.needs(uses) || days.some(s.of))
  return (
    <div class="card">
      <table class="week">
        <thead><tr><td />{days.map((d) => <th scope="col">{weekday(d)}</th>)}</tr></thead>
        <tbody>{shown.map((s) => <Row key={s.name} series={s} days={days} />)}</tbody>
      </table>
      {shown.some((s) => days.some((d) => s.of(d) === null)) && <p class="soft">? means that the records of turns do not reach back to that day.</p>}
    </div>
  )
}

/** Row has a scale of its own. */
function Row({ series: s, days }: { series: Series; days: Day[] }): JSX.Element {
  const most = Math.max(...days.map((d) => s.of(d) ?? 0))
  return (
    <tr>
      <th scope="row">{s.where ? <a class="link" href={s.where}>{s.name}</a> : s.name}</th>
      {days.map((d) => {
        const n = s.of(d)
        return <td class={n ? '' : 'soft'}>{n === null ? '?' : s.text?.(d) ?? amount(n, 'turns')}{!!n && <i class={s.tone} style={{ height: `${1.2 * n / most}rem` }} />}</td>
      })}
    </tr>
  )
}
