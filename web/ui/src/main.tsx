import { signal } from '@preact/signals'
import { render } from 'preact'
import { Dialog } from './act'
import { signIn, signOut } from './api'
import { escapeBidiControls } from './bidi'
import { CompanyScreen } from './company-screen'
import { EventsScreen } from './events-screen'
import { asOf, blind, ended, lost, run, shown, signedIn } from './fleet'
import { FleetScreen } from './fleet-screen'
import { MailScreen } from './mail-screen'
import { link, place, type Screen } from './place'
import { SeatScreen } from './seat-screen'
import { Timeline } from './timeline'
import { clock, span } from './words'

const now = signal(Date.now())
setInterval(() => (now.value = Date.now()), 1000)

const screens = { fleet: 'Fleet', timeline: 'Timeline', mail: 'Mail', events: 'Events', company: 'Company' }
const refused = signal<string | null>(null)

function Page() {
  if (!signedIn.value) return <Door />
  const here = place.value.screen
  return (
    <>
      <header class="top">
        <a class="name" href={link('fleet')}>Tenure</a>
        <nav aria-label="Screens">
          {Object.entries(screens).map(([id, title]) => (
            <a href={link(id as Screen)} aria-current={id === here ? 'page' : undefined}>{title}</a>
          ))}
        </nav>
        <Sight />
        <button class="quiet" onClick={async () => { await signOut(); location.reload() }}>Sign out</button>
      </header>
      <main class={lost.value ? 'old' : ''}>
        <h1 class="unseen">{here === 'seat' ? 'Seat' : screens[here]}</h1>
        {asOf.value && here === 'fleet' && <FleetScreen now={shown(now.value)} />}
        {asOf.value && here === 'timeline' && <Timeline />}
        {asOf.value && here === 'mail' && <MailScreen now={shown(now.value)} />}
        {asOf.value && here === 'events' && <EventsScreen />}
        {asOf.value && here === 'company' && <CompanyScreen />}
        {asOf.value && here === 'seat' && <SeatScreen now={shown(now.value)} />}
      </main>
      <Dialog />
    </>
  )
}

/** Sight says how fresh the data is. */
function Sight() {
  if (lost.value && blind.value) {
    return <p class="sight gone" role="status">{asOf.value!.answeredBy} cannot see the log. This is from {span(now.value - lost.value)} ago, or older.</p>
  }
  if (lost.value) {
    return <p class="sight gone" role="status">{asOf.value ? `Not connected. This is from ${span(now.value - lost.value)} ago.` : 'Not connected.'}</p>
  }
  if (!asOf.value) return <p class="sight">Loading</p>
  if (ended.value) return <p class="sight" role="status">A replay of the history until {clock(ended.value)}</p>
  const { answeredBy, copy, lag } = asOf.value
  if (copy !== 'CURRENT') {
    return <p class="sight gone" role="status">{answeredBy} is {lag ?? 'some'} events behind</p>
  }
  return <p class="sight" role="status">Live from {answeredBy}</p>
}

function Door() {
  return (
    <main class="door">
      <h1>Tenure</h1>
      {refused.value && <p class="warn">{refused.value}</p>}
      <p>To sign in, run this on a machine that has a token for the node:</p>
      <pre>tenure open --addr {location.origin + location.pathname.replace(/\/$/, '')}</pre>
    </main>
  )
}

/** codeHere is the code in an address that signs in. */
const codeHere = () => location.hash.match(/^#([A-Z2-7]{26})$/)?.[1]

// Opened in this tab, such an address changes only the fragment, for which browsers load nothing.
addEventListener('hashchange', () => codeHere() && location.reload())

async function start() {
  const code = codeHere()
  if (code) {
    history.replaceState(null, '', location.pathname)
    place.value = { screen: 'fleet', query: new URLSearchParams() }
    refused.value = await signIn(code).catch(() => 'The node did not answer, so you are not signed in.')
  }
  escapeBidiControls()
  render(<Page />, document.getElementById('page')!)
  await run()
}

void start()
