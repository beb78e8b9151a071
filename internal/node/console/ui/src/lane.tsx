import { tint } from './colour'
import { shown } from './fleet'
import { link } from './place'
import type { Tenure } from './schema'
import { doubtAt, holderAt, type Lane, overlaps, reaches } from './tenures'
import { clock } from './words'

export interface Range { from: number; to: number }

/** LaneRow is one seat: who holds it at the moment that is read, and its tenures as bars. */
export function LaneRow({ handle, lane, range, moment }: { handle: string; lane: Lane | undefined; range: Range; moment: number }) {
  const tenure = holderAt(lane, moment)
  const doubt = doubtAt(tenure, moment)
  const holder = doubt ? undefined : tenure
  return (
    <li data-lane={handle}>
      <div class="who">
        <a href={link('seat', { handle })}>{handle}</a>
        <span class={`chip ${tint(holder?.nodeId ?? null)}`}>{doubt ?? holder?.nodeId ?? (reaches(lane, moment) ? 'no holder' : '')}</span>
      </div>
      <div class="track">{lane?.tenures.map((t, i) => <Bar key={t.epoch} t={t} next={lane.tenures[i - 1]} doubled={overlaps(lane.tenures, i)} range={range} />)}</div>
    </li>
  )
}

type Mark = 'claim' | 'handoff' | 'release' | 'lapse' | 'fence'
const marks: Record<Mark, string> = { claim: 'claimed', handoff: 'handed over', release: 'released', lapse: 'lapsed', fence: 'fenced' }

function endOf(t: Tenure, next: Tenure | undefined): Mark | null {
  if (t.end === 'RELEASED') return next && next.owner !== t.owner ? 'handoff' : 'release'
  return t.end && ({ LAPSED: 'lapse', FENCED: 'fence' } as const)[t.end]
}

function Bar({ t, next, doubled, range }: { t: Tenure; next: Tenure | undefined; doubled: boolean; range: Range }) {
  const long = range.to - range.from
  const began = Date.parse(t.claimedAt)
  const ended = t.endedAt ? Date.parse(t.endedAt) : shown()
  if (ended < range.from || began > range.to) return null
  const left = Math.max(0, (began - range.from) / long)
  const right = Math.min(1, (ended - range.from) / long)
  const end = endOf(t, next)
  const said = `${t.nodeId}, epoch ${t.epoch}, claimed ${clock(t.claimedAt)}${end ? `, ${marks[end]} ${t.endedAt ? clock(t.endedAt) : ''}` : ', in force'}`
  const sure = t.lapse?.heldUntil ?? t.restore?.backupAt
  const sureShare = sure ? Math.max(0, ((Date.parse(sure) - range.from) / long - left) / (right - left)) : 1
  return (
    <div role="img" aria-label={sure ? `${said}, known to be held until ${clock(sure)}` : said} class={`bar ${tint(t.nodeId)} ${doubled ? 'doubled' : ''} ${began >= range.from ? 'claimed' : ''} ${t.end ? '' : 'open'}`}
      style={{ left: `${100 * left}%`, width: `${100 * Math.max(0, right - left)}%` }}>
      {sureShare < 1 && <i class="hatched" style={{ left: `${100 * sureShare}%` }} />}
      <span>{t.nodeId}</span>
      {end && ended <= range.to && <Sign of={end} />}
    </div>
  )
}

const shapes: Record<Mark, string> = {
  claim: 'M6 1v10',
  handoff: 'M1 6h9M6.5 2.5 10 6 6.5 9.5',
  release: 'M3 6h6',
  lapse: 'M2.5 2.5l7 7M9.5 2.5l-7 7',
  fence: 'M3 1.5v9M6 1.5v9M9 1.5v9',
}

function Sign({ of }: { of: Mark }) {
  return <svg class={`sign ${of}`} viewBox="0 0 12 12" aria-hidden="true"><path d={shapes[of]} /></svg>
}

export function Legend() {
  return (
    <ul class="legend">
      {(Object.keys(marks) as Mark[]).map((m) => <li><Sign of={m} /> {marks[m]}</li>)}
      <li><i class="hatched" /> not known to be held</li>
    </ul>
  )
}
