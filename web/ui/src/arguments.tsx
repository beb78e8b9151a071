// The arguments of a call, as the tool gets them. JSON.parse would round long numbers.
import type { ComponentChildren, JSX } from 'preact'
import { useMemo } from 'preact/hooks'

const tokens = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g
const invisible = /(?! )[\p{C}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]/gu
const maxIndent = 10

const escape = (c: string): string => c.split('').map((unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`).join('')

/** literal shows a string with invisible characters escaped, and with all that is not ASCII marked: it may be a look-alike. */
function literal(token: string): JSX.Element {
  const text = JSON.stringify(JSON.parse(token)).replace(invisible, escape)
  return <>{text.split(/([^ -~]+(?: [^ -~]+)*)/).map((run, i) => (i % 2 ? <mark><bdi>{run}</bdi></mark> : run))}</>
}

function lines(json: string): JSX.Element[] {
  const out: JSX.Element[] = []
  let line: ComponentChildren[] = []
  let depth = 0
  const end = (deeper: number): void => {
    out.push(<div style={{ marginLeft: `${2 * Math.min(depth, maxIndent)}ch` }}>{line}</div>)
    line = []
    depth += deeper
  }
  for (const [token] of json.matchAll(tokens)) {
    if (token === '}' || token === ']') end(-1)
    line.push(token.startsWith('"') ? literal(token) : token === ':' ? ': ' : token.replace(/\s/g, ''))
    if (token === '{' || token === '[') end(1)
    if (token === ',') end(0)
  }
  end(0)
  return out
}

/** Arguments is never clipped or folded, so that nothing can hide behind padding. */
export function Arguments({ json }: { json: string }): JSX.Element {
  return useMemo(() => <div class="arguments" role="group" aria-label="Arguments" dir="ltr">{lines(json)}</div>, [json])
}
