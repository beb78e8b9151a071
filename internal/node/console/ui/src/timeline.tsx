import { signal } from '@preact/signals'
import { useEffect, useMemo, useRef, useState } from 'preact/hooks'
import { useAnswer } from './answer'
import { gql } from './api'
import { tint } from './colour'
import { complete, nodeOf, nodes, seats, shown } from './fleet'
import { LaneRow, Legend, type Range } from './lane'
import { Unseen } from './list'
import { date, link, note, place } from './place'
import type { Fleet } from './schema'
import { doubtAt, fleetRestores, holderAt, lanes, lostTo, overlaps, reaches, show, unseen } from './tenures'
import { row, useWindow } from './window'
import { clock, count, lostInWords } from './words'

const minute = 60_000
const spans: [string, number][] = [['15 min', 15 * minute], ['1 h', 60 * minute], ['6 h', 360 * minute], ['1 d', 1440 * minute], ['7 d', 10080 * minute]]

/** pointed is the moment under the pointer. */
const pointed = signal<{ at: number; seat: string | null } | null>(null)

/** The range in the address; without one, the last while up to now. */
function useRange(): Range & { live: boolean } {
  const [now, tick] = useState(Date.now)
  const { query } = place.value
  const [from, to] = [date(query.get('from')), date(query.get('to'))]
  const live = !(from && to && from < to)
  useEffect(() => {
    if (!live) return
    const timer = setInterval(() => tick(Date.now()), 1000)
    return () => clearInterval(timer)
  }, [live])
  if (!live) return { from: from!, to: to!, live }
  const end = shown(now)
  const long = Number(query.get('span')) || usual(end)
  return { from: end - long, to: end + long / 50, live }
}

/** usual shows all that the nodes have done since they came up, up to a day. */
function usual(now: number): number {
  const since = Math.min(...nodes.value.map((n) => Date.parse(n.since ?? '') || now))
  return Math.min(1440 * minute, Math.max(minute, 1.05 * (now - since)))
}

export function Timeline() {
  const range = useRange()
  const { query } = place.value
  const find = query.get('find') ?? ''
  const handles = useMemo(() => [...seats.value.values()]
    .filter((s) => (s.owner || s.state !== 'REMOVED') && (s.handle.includes(find) || nodeOf(s.owner) === find))
    .map((s) => s.handle).sort(), [seats.value, find])
  const [seen, list] = useWindow(handles.length)
  const visible = handles.slice(seen.first, seen.last)
  const pinned = date(query.get('at'))
  const moment = pointed.value?.at ?? pinned ?? Math.min(range.to, shown())
  const asked = pinned === null ? null : query.get('seat')
  useEffect(() => {
    const from = new Map(visible.map((h) => [h, range.from]))
    if (asked) from.set(asked, Math.min(pinned!, from.get(asked) ?? pinned!))
    show(from)
  }, [visible.join(), Math.floor(range.from / minute), asked, pinned])
  useEffect(() => () => show(new Map()), [])
  return (
    <section class="timeline" aria-label="Timeline">
      <Bar live={range.live} find={find} />
      <Unseen why={unseen.value} old={lanes.value.size > 0} />
      {nodes.value.length > 0 && <Restores />}
      <Readout moment={moment} seat={pointed.value?.seat ?? asked} pinned={pinned !== null} />
      <Tracks range={range} moment={pointed.value || pinned ? moment : null}>
        <Axis range={range} />
        <div class="lanes" ref={list}>
          <div style={{ height: `${handles.length * row}px` }}>
            <ul style={{ transform: `translateY(${seen.first * row}px)` }}>
              {visible.map((h) => <LaneRow key={h} handle={h} lane={lanes.value.get(h)} range={range} moment={moment} />)}
            </ul>
          </div>
        </div>
      </Tracks>
      {handles.length === 0 && <p class="calm">{complete.value ? `No seat or node matches “${find}”.` : 'Loading'}</p>}
      <footer><Legend /><Proof /></footer>
    </section>
  )
}

const restoring = gql`{ fleet { restores { backupAt restoredAt } } }`

/** Restores reads which times are lost, and says so if it cannot. */
function Restores() {
  const { got, why } = useAnswer<{ fleet: Fleet }>(restoring, {}, 60_000)
  useEffect(() => { if (got) fleetRestores.value = got.fleet.restores }, [got])
  return why ? <p class="warn" role="status">It is not known whether a restore lost some of this time: {why}</p> : null
}

function Bar({ live, find }: { live: boolean; find: string }) {
  const long = Number(place.value.query.get('span'))
  const choose = (ms: number) => {
    note('from', null)
    note('to', null)
    note('span', String(ms))
  }
  return (
    <div class="bar-of-tools">
      <input type="search" placeholder="Seat or node" aria-label="Show only this seat or node" value={find} onInput={(e) => note('find', e.currentTarget.value.trim().toLowerCase())} />
      <div role="group" aria-label="Range up to now">
        {spans.map(([name, ms]) => <button aria-pressed={live && long === ms} onClick={() => choose(ms)}>{name}</button>)}
      </div>
      {!live && <p>Zoomed in. Choose a range to go back to now.</p>}
    </div>
  )
}

/** Readout says who held the seat at the moment that is pointed at, and by which event. */
function Readout({ moment, seat, pinned }: { moment: number; seat: string | null; pinned: boolean }) {
  const lane = seat ? lanes.value.get(seat) : undefined
  const lost = lostTo(moment)
  const t = lost ? undefined : holderAt(lane, moment)
  const doubt = doubtAt(t, moment)
  const time = <time dateTime={new Date(moment).toISOString()}>{clock(moment)}</time>
  return (
    <p class="readout" aria-live="polite">
      {!seat && <>Point at a moment to see who held each seat. Drag to zoom.</>}
      {seat && lost && <>{time} Who held <b>{seat}</b> is not known. {lostInWords(lost)}</>}
      {seat && !t && !lost && <>{time} <b>{seat}</b> {reaches(lane, moment) ? 'had no holder' : 'has had holders since; who held it then was not read'}.</>}
      {t && (
        <>
          {time} <b>{seat}</b> {doubt ? 'had been claimed' : 'was held'} by <b class={`chip ${tint(t.nodeId)}`}>{t.nodeId}</b> in epoch {t.epoch}, by the claim at position {t.claimedPosition} ({clock(t.claimedAt)}).
          {doubt === 'lapsed' && <> Its lease had lapsed by {clock(t.lapse!.lapsedBy!)}.</>}
          {doubt === 'not known' && <> The node is not known to have run after {clock(t.lapse!.heldUntil)}.</>}
          {t.end && <> {ends[t.end]} at position {t.endedPosition}{t.endedAt && ` (${clock(t.endedAt)})`}{t.reason && `: ${t.reason}`}.</>}{' '}
          <a class="link" href={link('events', { handle: t.handle, from: String(BigInt(t.claimedPosition) - 1n), ...(t.endedPosition && { to: t.endedPosition }) })}>Its events</a>
        </>
      )}
      {pinned && ' '}
      {pinned && <a class="link" href={link('fleet', { when: new Date(moment).toISOString() })}>The fleet then</a>}
      {pinned && <button class="quiet" onClick={() => { note('at', null); note('seat', null) }}>Unpin</button>}
    </p>
  )
}

const ends = { RELEASED: 'It was released', FENCED: 'It was fenced', LAPSED: 'It lapsed, and was taken over' }

/** Tracks follows the pointer: pointing reads a moment, a click pins it, dragging zooms. */
function Tracks({ range, moment, children }: { range: Range; moment: number | null; children: preact.ComponentChildren }) {
  const box = useRef<HTMLDivElement>(null)
  const [drag, setDrag] = useState<number | null>(null)
  const track = () => box.current!.querySelector('.axis')!.getBoundingClientRect()
  const timeAt = (e: MouseEvent) => {
    const { left, width } = track()
    return e.clientX < left ? null : range.from + ((range.to - range.from) * (e.clientX - left)) / width
  }
  const seatOf = (e: Event) => (e.target as Element).closest<HTMLElement>('[data-lane]')?.dataset.lane ?? null
  const left = (at: number) => `${(100 * (at - range.from)) / (range.to - range.from)}%`
  const move = (by: number) => {
    const at = (moment ?? range.to) + by * (range.to - range.from) / 100
    note('at', String(Math.round(Math.min(range.to, Math.max(range.from, at)))))
  }
  return (
    <div class="tracks" ref={box} tabIndex={0} role="group" aria-label="Tenures by time. The arrow keys move the moment."
      onKeyDown={(e) => { if (e.key === 'ArrowLeft') move(-1); else if (e.key === 'ArrowRight') move(1) }}
      onPointerMove={(e) => { const at = timeAt(e); pointed.value = at ? { at, seat: seatOf(e) } : null }}
      onPointerLeave={() => { pointed.value = null; setDrag(null) }}
      onPointerDown={(e) => { if (e.button === 0) setDrag(timeAt(e)) }}
      onPointerUp={(e) => {
        const at = timeAt(e)
        if (!drag || !at) return
        setDrag(null)
        if (Math.abs(at - drag) < (range.to - range.from) / 100) {
          note('at', String(Math.round(at)))
          note('seat', seatOf(e))
          return
        }
        note('from', String(Math.round(Math.min(at, drag))))
        note('to', String(Math.round(Math.max(at, drag))))
      }}>
      {children}
      <div class="over" aria-hidden="true">
        {moment !== null && moment >= range.from && moment <= range.to && <i class="moment" style={{ left: left(moment) }} />}
        {drag && pointed.value && <i class="zoom" style={{ left: left(Math.min(drag, pointed.value.at)), right: `calc(100% - ${left(Math.max(drag, pointed.value.at))})` }} />}
      </div>
    </div>
  )
}

const steps = [1, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21600, 43200, 86400, 172800].map((s) => 1000 * s)

const windowWidth = signal(innerWidth)
addEventListener('resize', () => (windowWidth.value = innerWidth))

function Axis({ range }: { range: Range }) {
  const long = range.to - range.from
  const room = Math.max(2.1, (windowWidth.value - 320) / 130)
  const step = steps.find((s) => long / s <= room) ?? 7 * 1440 * minute
  const zone = new Date(range.from).getTimezoneOffset() * minute // days begin at midnight here
  const last = range.to - 0.6 * long / room // a later label would be cut off
  const ticks = []
  for (let at = Math.ceil((range.from - zone) / step) * step + zone; at < last; at += step) ticks.push(at)
  return (
    <div class="axis" aria-hidden="true">
      {ticks.map((at) => <span key={at} style={{ left: `${(100 * (at - range.from)) / long}%` }}>{clock(at, step < minute ? undefined : {})}</span>)}
    </div>
  )
}

/** Proof says how many tenures were checked for a second holder. */
function Proof() {
  const all = [...lanes.value.values()]
  const tenures = all.reduce((n, l) => n + l.tenures.length, 0)
  const doubled = all.reduce((n, l) => n + l.tenures.filter((_, i) => overlaps(l.tenures, i)).length, 0)
  if (doubled) return <p class="bad">{count(doubled, 'tenure')} of {tenures} began before the one before had ended. Run <code>tenure audit</code>.</p>
  return <p>{count(tenures, 'tenure')} checked.{tenures > 0 && ' No seat had two holders.'}</p>
}
