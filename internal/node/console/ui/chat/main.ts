// The script that a site includes. See docs/howto/web-chat.md.
import { backoff, Refusal, request, type Settings } from './api'
import type { User } from './conversation'
import { Widget } from './widget'

declare global {
  interface Window {
    tenureChat?: {
      open(): Promise<void>
      close(): Promise<void>
      signIn(token: string | (() => string | Promise<string>)): Promise<void>
      signOut(): Promise<void>
    }
  }
}

async function readSettings(base: string, lang: string): Promise<Settings> {
  for (let failures = 1; ; failures++) {
    try {
      return (await (await request(`${base}/settings`, '', {}, lang)).json()) as Settings
    } catch (e) {
      if (e instanceof Refusal || failures > 15) throw e
      await backoff(failures)
    }
  }
}

async function start({ src, dataset }: HTMLScriptElement): Promise<Widget> {
  const base = new URL('.', src).href.slice(0, -1)
  const lang = (): string => dataset.lang ?? document.documentElement.lang
  const first = lang()
  const settings = await readSettings(base, first)
  if (document.readyState === 'loading') await new Promise((resolve) => document.addEventListener('DOMContentLoaded', resolve))
  const widget = new Widget(base, settings, 'page' in dataset, dataset.token ? { token: dataset.token } : undefined)
  const dark = matchMedia('(prefers-color-scheme: dark)')
  const setTheme = (): void => widget.host.setAttribute('data-theme', dataset.theme ?? (dark.matches ? 'dark' : 'light'))
  dark.addEventListener('change', setTheme)
  setTheme()
  // An application sets its language after the page has loaded, and whenever the visitor chooses another.
  const setLanguage = async (): Promise<void> => {
    const asked = lang()
    const words = await readSettings(base, asked).catch(() => ({})) // the chat works on in the language that it has
    if (asked === lang()) widget.translate(words)
  }
  new MutationObserver(() => void setLanguage()).observe(document.documentElement, { attributeFilter: ['lang'] })
  if (first !== lang()) void setLanguage()
  return widget
}

if (!window.tenureChat && document.currentScript instanceof HTMLScriptElement) {
  const started = start(document.currentScript)
  started.catch((e: unknown) => console.error('Tenure chat:', e instanceof Error ? e.message : e))
  let changes = 0 // of the user; a token that arrives after a later change is dropped
  const signIn = async (user?: Promise<User>): Promise<void> => {
    const change = ++changes
    const [widget, who] = await Promise.all([started, user])
    if (change === changes) widget.signIn(who)
  }
  window.tenureChat = {
    open: async () => (await started).toggle(true),
    close: async () => (await started).toggle(false),
    signIn: (token) => signIn(typeof token === 'string' ? Promise.resolve({ token }) : Promise.resolve(token()).then((first) => ({ token: first, renew: token }))),
    signOut: () => signIn(),
  }
}
