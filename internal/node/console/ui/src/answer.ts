// Answers that a part of a screen needs for itself.
import { useEffect, useState } from 'preact/hooks'
import { ask, Away, Refused } from './api'
import { onChange } from './fleet'

export interface Answer<T> {
  got: T | null
  /** Why it cannot be seen now. What was seen before is still there, and old. */
  why: string | null
  /** The code of the refusal that why describes, if it is one. */
  refusal?: unknown
  again: () => void
}

const refreshes = new EventTarget()

/** refreshAnswers asks all repeated questions again now, so that a write shows at once. */
export const refreshAnswers = (): void => void refreshes.dispatchEvent(new Event('refresh'))

const longest = 60_000 // milliseconds until a question that failed is asked again

/** pauseAfter is how long to wait after a failure: ever longer, unless the node is away, which costs it nothing. */
export const pauseAfter = (why: unknown, pause: number, usual: number) => why instanceof Away ? usual : Math.min(2 * pause, longest)

/**
 * useAnswer asks until it has an answer, after ever longer pauses, unless the node will never answer. While the page
 * is looked at, it asks again every so many milliseconds and after events about the seat. It never shows the answer
 * to another question.
 */
export function useAnswer<T>(query: string, variables: object, every = 0, about?: string): Answer<T> {
  const key = query + JSON.stringify(variables)
  const [seen, see] = useState<Omit<Answer<T>, 'again'> & { key: string }>({ key, got: null, why: null })
  const [asked, again] = useState(0)
  useEffect(() => {
    const stop = new AbortController()
    let busy = false
    let over = false
    let wait = every || 1500
    let timer: ReturnType<typeof setTimeout> | undefined
    const look = async () => {
      clearTimeout(timer)
      if (document.hidden || busy || over) return
      busy = true
      const began = performance.now()
      try {
        const got = await ask<T>(query, variables, stop.signal)
        over = !every
        wait = Math.max(every, 4 * (performance.now() - began)) // a slow node is asked less often
        if (!stop.signal.aborted) see({ key, got, why: null })
      } catch (e) {
        over = e instanceof Refused
        wait = pauseAfter(e, wait, every || 3000)
        if (!stop.signal.aborted) see((was) => ({ key, got: was.key === key ? was.got : null, why: (e as Error).message, refusal: (e as Error).cause }))
      }
      busy = false
      if (!over && !stop.signal.aborted) timer = setTimeout(look, wait)
    }
    void look()
    document.addEventListener('visibilitychange', look, { signal: stop.signal })
    refreshes.addEventListener('refresh', look, { signal: stop.signal })
    const deaf = about ? onChange((handles) => void (handles.includes(about) && look())) : undefined
    return () => {
      stop.abort()
      clearTimeout(timer)
      deaf?.()
    }
  }, [key, every, about, asked])
  const shown = seen.key === key ? seen : { got: null, why: null }
  return { ...shown, again: () => again((n) => n + 1) }
}
