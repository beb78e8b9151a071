// What the caller may do. The node enforces that; the console only leaves out what would be refused.
import { signal } from '@preact/signals'
import { caller, ended, narrow } from './fleet'
import type { Screen } from './place'
import type { Role } from './schema'

const includes: Record<Role, Role[]> = {
  SEND: ['SEND'],
  DECIDE: ['DECIDE'],
  READ: ['READ'],
  OPERATE: ['READ', 'SEND', 'DECIDE', 'OPERATE'],
  ADMIN: ['READ', 'SEND', 'DECIDE', 'OPERATE', 'ADMIN'],
}

/** may reports whether the caller's role includes another. In a replay everybody may only read. */
export const may = (role: Role): boolean => !!caller.value && includes[caller.value.role].includes(role) && (role === 'READ' || !ended.value)

/** wholeCompany reports whether the caller sees more than some seats or some jobs. */
export const wholeCompany = (): boolean => !!caller.value && !narrow.value

/** maySee reports whether the caller may open a seat's page. */
export const maySee = (handle: string): boolean => may('READ') && (caller.value?.seats?.includes(handle) ?? true)

/** editable has the seats whose prompts the caller may change. It is empty until that is known. */
export const editable = signal<string[]>([])

/** The screens that can do with some seats. Their queries leave out the others, or name a seat. */
const ofSeats: Screen[] = ['home', 'conversations', 'jobs', 'seat']

/** mayOpen reports whether a screen has anything for the caller. */
export function mayOpen(screen: Screen): boolean {
  if (screen === 'prompts') return !may('READ') && editable.value.length > 0 // the others find the editor on the seat's screen
  if (may('READ')) return wholeCompany() || ofSeats.includes(screen)
  return may('DECIDE') && (screen === 'jobs' || screen === 'conversations')
}
