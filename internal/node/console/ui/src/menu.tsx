// The navigation: the screens for daily work in one row, and the others under one menu.
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { asOf, features, lost } from './fleet'
import { WaitingCount } from './job'
import { link, type Screen } from './place'
import { mayOpen } from './rights'

const titles: Record<Screen, string> = {
  home: 'Home', conversations: 'Conversations', jobs: 'Approvals', tasks: 'Tasks', pages: 'Pages', usage: 'Usage', company: 'Company',
  fleet: 'Fleet', timeline: 'Timeline', mail: 'Inboxes', events: 'Events', seat: 'Seat', thread: 'What it led to', prompts: 'Prompts',
}

/** screenTitle names the screen of jobs by the kinds that the company can have. */
export function screenTitle(screen: Screen): string {
  const { sandboxes, approvals, escalations } = features.value ?? {}
  if (screen !== 'jobs' || !sandboxes) return titles[screen]
  return approvals || escalations ? 'Jobs' : 'Runs'
}

const daily = (): Screen[] => ['home', 'conversations', 'jobs', ...(features.value?.estate === false ? ['fleet', 'usage'] as const : ['tasks', 'pages'] as const), 'prompts']

const others: [Screen, hint: string][] = [
  ['usage', 'What the agents cost'],
  ['company', 'Agents, people and their settings'],
  ['fleet', 'Which machine runs which agent'],
  ['timeline', 'Where each agent ran before'],
  ['mail', 'Messages to agents, and those set aside'],
  ['events', 'The log of all that happened'],
]

const current = (is: boolean): 'page' | undefined => (is ? 'page' : undefined)

export function Navigation({ here }: { here: Screen }): JSX.Element {
  const counts = here !== 'home' && asOf.value && !lost.value
  return (
    <nav aria-label="Screens">
      {daily().filter(mayOpen).map((id) => <a href={link(id)} aria-current={current(id === here)}>{screenTitle(id)}{id === 'home' && counts && <WaitingCount />}</a>)}
      <Others here={here} />
    </nav>
  )
}

function Others({ here }: { here: Screen }): ComponentChildren {
  const [open, setOpen] = useState(false)
  const button = useRef<HTMLButtonElement>(null)
  useEffect(() => {
    const stop = new AbortController()
    const close = (): void => setOpen(false)
    addEventListener('click', (e) => e.target !== button.current && close(), { signal: stop.signal })
    addEventListener('hashchange', close, { signal: stop.signal })
    return () => stop.abort()
  }, [])
  const escape = (e: KeyboardEvent): void => {
    if (e.key !== 'Escape') return
    setOpen(false)
    button.current!.focus()
  }
  const offered = others.filter(([id]) => mayOpen(id) && !daily().includes(id))
  return offered.length > 0 && (
    <div class="others" onKeyDown={escape}>
      <button ref={button} aria-expanded={open} aria-current={offered.some(([id]) => id === here)} onClick={() => setOpen(!open)}>More</button>
      <ul hidden={!open}>
        {offered.map(([id, hint]) => (
          <li><a href={link(id)} aria-current={current(id === here)} aria-describedby={`hint-${id}`}>{titles[id]}</a><small id={`hint-${id}`}>{hint}</small></li>
        ))}
      </ul>
    </div>
  )
}
