import { note, place, moment } from './place'

/** local writes a time as inputs of the page need it, cut to that many characters. */
export function local(when: string | null, characters: number): string {
  const time = moment(when)?.time
  const t = new Date(time ?? '')
  if (!t.getTime()) return '' // the node says what is wrong with another text
  return new Date(t.getTime() - t.getTimezoneOffset() * 60_000).toISOString().slice(0, characters)
}

/** When chooses the moment to look at, and keeps it in the address. */
export function When() {
  const choose = (time: string) => note('when', time && new Date(time).toISOString())
  return <label class="when">As of <input type="datetime-local" step="1" value={local(place.value.query.get('when'), 19)} onChange={(e) => choose(e.currentTarget.value)} /></label>
}

export const Now = () => <button class="small" onClick={() => note('when', null)}>Back to now</button>
