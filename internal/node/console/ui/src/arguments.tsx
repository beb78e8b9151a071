// The arguments of a call, as the tool gets them. JSON.parse would round long numbers.
import type { ComponentChildren, JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { More } from './list'

const tokens = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g
const invisible = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/gu
const maxIndent = 10

const escape = (c: string): string => c.split('').map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`).join('')

/** marked shows text with invisible characters escaped, and with all that is not ASCII marked: it may be a look-alike. */
const marked = (text: string): JSX.Element => <>{text.replace(invisible, escape).split(/([^ -~]+(?: [^ -~]+)*)/).map((run, i) => (i % 2 ? <mark><bdi>{run}</bdi></mark> : run))}</>

const literal = (token: string): JSX.Element => marked(JSON.stringify(JSON.parse(token)))

/** plain shows a string without its quotes, unless it could then pass for another value. */
function plain(token: string): JSX.Element {
  const text: string = JSON.parse(token)
  if (/^$|^[\s"[{]|\s$|^(true|false|null|-?[\d.]+(e[-+]?\d+)?)$/i.test(text)) return literal(token)
  return <>{text.replaceAll('\\', '\\\\').split(/(\n+)/).map((run, i) => (i % 2 ? <><span class="soft">{'\\n'.repeat(run.length)}</span><br /></> : marked(run)))}</>
}

/** Name keeps an ordinary name whole. Any other may break anywhere, so that it cannot push its value off the screen. */
const Name = ({ token }: { token: string }): JSX.Element => <th scope="row" class={/^"[\w.-]{1,20}"$/.test(token) ? 'short' : undefined}>{plain(token)}</th>

function lines(all: string[]): JSX.Element[] {
  const out: JSX.Element[] = []
  let line: ComponentChildren[] = []
  let depth = 0
  const end = (deeper: number): void => {
    out.push(<div style={{ marginLeft: `${2 * Math.min(depth, maxIndent)}ch` }}>{line}</div>)
    line = []
    depth += deeper
  }
  for (const token of all) {
    if (token === '}' || token === ']') end(-1)
    line.push(token.startsWith('"') ? literal(token) : token === ':' ? ': ' : token.replace(/\s/g, ''))
    if (token === '{' || token === '[') end(1)
    if (token === ',') end(0)
  }
  end(0)
  return out
}

/** members splits the tokens of an object into those of each name and value. Other values have none. */
function members(all: string[]): string[][] {
  if (all[0] !== '{') return []
  const out: string[][] = [[]]
  let depth = 0
  for (const token of all.slice(1, -1)) {
    depth += Number(token === '{' || token === '[') - Number(token === '}' || token === ']')
    if (token === ',' && !depth) out.push([])
    else out.at(-1)!.push(token)
  }
  return out
}

/** Arguments is never clipped or folded, so that nothing can hide behind padding. */
export function Arguments({ json }: { json: string }): JSX.Element {
  return useMemo(() => {
    const all = json.match(tokens) ?? []
    const rows = members(all)
    const exact = (): JSX.Element => <div class="arguments" role="group" aria-label="Exact JSON" dir="ltr">{lines(all)}</div>
    return !rows.length ? exact() : (
      <div>
        <table class="values" aria-label="Arguments" dir="ltr">
          <tbody>
            {rows.map(([name, , ...value]) => (
              <tr><Name token={name} /><td>{value.length > 1 ? <div class="arguments">{lines(value)}</div> : value[0].startsWith('"') ? plain(value[0]) : value[0]}</td></tr>
            ))}
          </tbody>
        </table>
        <More title="Exact JSON">{exact}</More>
      </div>
    )
  }, [json])
}

/** A Field is one argument as a person edits it: a string as it is, and any other value as JSON. */
export interface Field { name: string; isString: boolean; was: string; text: string }

export function fieldsOf(json: string): Field[] {
  return members(json.match(tokens) ?? []).map(([name, , ...value]) => {
    const isString = value[0].startsWith('"')
    const text: string = isString ? JSON.parse(value[0]) : value.join('')
    return { name: JSON.parse(name), isString, was: text, text }
  })
}

export function isValid({ isString, text }: Pick<Field, 'isString' | 'text'>): boolean {
  try {
    return isString || JSON.parse(text) !== undefined
  } catch {
    return false
  }
}

/** inWords writes arguments in one line, as "order: A-23". What is no object, or was shortened, stays as it is. */
export function inWords(json: string): string {
  const fields = isValid({ isString: false, text: json }) ? fieldsOf(json) : []
  return fields.length || json === '{}' ? fields.map((f) => `${f.name}: ${f.text}`).join(', ') : json
}

/** objectOf writes valid fields as a JSON object, with their numbers as they were typed. */
export const objectOf = (fields: Field[]): string => `{${fields.map((f) => `${JSON.stringify(f.name)}:${f.isString ? JSON.stringify(f.text) : f.text}`).join(',')}}`

export function ArgumentsForm({ fields, onChange }: { fields: Field[]; onChange: (fields: Field[]) => void }): JSX.Element {
  return (
    <table class="values" aria-label="Changed arguments" dir="ltr">
      <tbody>
        {fields.map((f) => (
          <tr key={f.name}>
            <Name token={JSON.stringify(f.name)} />
            <td>
              <textarea
                aria-label={`New value of ${f.name}`} aria-invalid={!isValid(f)} rows={f.was.length > 60 ? 3 : 1} spellcheck={false} value={f.text}
                onInput={(e) => onChange(fields.map((other) => (other === f ? { ...f, text: e.currentTarget.value } : other)))}
              />
              {!isValid(f) && <span class="warn">Write it as in JSON, such as 49.50.</span>}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  )
}
