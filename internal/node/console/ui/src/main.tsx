import { effect, signal } from '@preact/signals'
import { type ComponentType, render } from 'preact'
import { Dialog } from './act'
import { signIn, signOut } from './api'
import { escapeBidiControls } from './bidi'
import { CompanyScreen } from './company-screen'
import { ConversationsScreen } from './conversations-screen'
import { Door, refused } from './door'
import { EventsScreen } from './events-screen'
import { asOf, blind, caller, ended, features, lost, refusal, run, shown, signedIn } from './fleet'
import { FleetScreen } from './fleet-screen'
import { HomeScreen } from './home-screen'
import { JobsScreen } from './jobs-screen'
import { MailScreen } from './mail-screen'
import { Navigation, screenTitle } from './menu'
import { PagesScreen } from './pages-screen'
import { place, type Screen } from './place'
import { FollowEditable, PromptsScreen } from './prompt-editor'
import { FollowQuestions } from './repository'
import { finishSignIn } from './provider'
import { mayOpen } from './rights'
import { SeatScreen } from './seat-screen'
import { TasksScreen } from './tasks-screen'
import { ThreadScreen } from './thread-screen'
import { Timeline } from './timeline'
import { UsageScreen } from './usage-screen'
import { clock, span } from './words'

const now = signal(Date.now())
setInterval(() => (now.value = Date.now()), 1000)

const screens: Record<Screen, ComponentType<{ now: number }>> = {
  home: HomeScreen, conversations: ConversationsScreen, jobs: JobsScreen, tasks: TasksScreen, pages: PagesScreen, usage: UsageScreen, company: CompanyScreen,
  fleet: FleetScreen, timeline: Timeline, mail: MailScreen, events: EventsScreen, seat: SeatScreen, thread: ThreadScreen, prompts: PromptsScreen,
}

// A replay opens on the fleet, which every export has.
effect(() => {
  if (ended.value && place.peek().screen === 'home') place.value = { ...place.peek(), screen: 'fleet' }
})

effect(() => { document.title = `${screenTitle(place.value.screen)} · Tenure` })

function Page() {
  if (!signedIn.value) return <Door />
  const here = [place.value.screen, 'home' as const, 'jobs' as const].find(mayOpen) ?? 'home'
  const Shown = screens[here]
  return (
    <>
      <header class="top">
        <a class="name" href="#">Tenure</a>
        <Navigation here={here} />
        <Sight />
        <button class="quiet" onClick={async () => { await signOut(); location.reload() }}>Sign out</button>
      </header>
      <main key={here} class={lost.value ? 'old' : ''}>
        <h1 class="unseen">{screenTitle(here)}</h1>
        {asOf.value && (mayOpen(here) ? <Shown now={shown(now.value)} /> : <p class="sheet empty">{caller.value!.name} may only send mail, which needs no console.</p>)}
      </main>
      <Dialog />
      {asOf.value && !ended.value && <FollowEditable />}
      {features.value?.repositories && <FollowQuestions />}
    </>
  )
}

/** Sight says how fresh the data is. */
function Sight() {
  if (lost.value && blind.value) {
    return <p class="sight gone" role="status">{asOf.value!.answeredBy} cannot see the log. This is from {span(now.value - lost.value)} ago, or older.</p>
  }
  if (lost.value && !asOf.value && refusal.value) return <p class="sight gone" role="status">Not connected: {refusal.value}</p>
  if (lost.value) {
    return <p class="sight gone" role="status">{asOf.value ? `Not connected. This is from ${span(now.value - lost.value)} ago.` : 'Not connected.'}</p>
  }
  if (!asOf.value) return <p class="sight">Loading</p>
  if (ended.value) return <p class="sight" role="status">A replay of the history until {clock(ended.value)}</p>
  const { answeredBy, copy, lag } = asOf.value
  if (copy !== 'CURRENT') {
    return <p class="sight gone" role="status">{answeredBy} is {lag ?? 'some'} events behind</p>
  }
  return <p class="sight" role="status">Live<span class="roomy"> from {answeredBy}</span></p>
}

/** codeHere is the code in an address that signs in. */
const codeHere = () => location.hash.match(/^#([A-Z2-7]{26})$/)?.[1]

// Opened in this tab, such an address changes only the fragment, for which browsers load nothing.
addEventListener('hashchange', () => codeHere() && location.reload())

async function start() {
  refused.value = await finishSignIn()
  const code = codeHere()
  if (code) {
    history.replaceState(null, '', location.pathname)
    place.value = { screen: 'home', query: new URLSearchParams() }
    refused.value = await signIn(code).catch(() => 'The node did not answer, so you are not signed in.')
  }
  escapeBidiControls()
  render(<Page />, document.getElementById('page')!)
  await run()
}

void start()
