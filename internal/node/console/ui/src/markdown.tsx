// Markdown from agents and strangers. Tokens become elements, so no text is ever parsed as HTML.
import { Lexer, type MarkedToken, type Token, type Tokens } from 'marked'
import type { ComponentChildren, JSX } from 'preact'
import { useMemo } from 'preact/hooks'

// Text beyond these bounds is shown as written. The lexer is quadratic in a paragraph's delimiters.
const maxLength = 64 << 10
const maxWork = 1_000_000
const maxDepth = 12

const work = (text: string): number => text.split('\n\n').reduce((sum, block) => sum + (block.match(/[*_~[<>`]/g)?.length ?? 0) ** 2, 0)

export function Markdown({ text }: { text: string }): JSX.Element {
  return useMemo(() => <div class="markdown">{parse(text) ?? <p class="verbatim">{text}</p>}</div>, [text])
}

function parse(text: string): ComponentChildren {
  if (text.length > maxLength || work(text) > maxWork) return null
  try {
    return render(Lexer.lex(text, { gfm: true, breaks: true }), 0)
  } catch {
    return null // nested too deeply for the lexer
  }
}

const render = (tokens: Token[], depth: number): ComponentChildren => tokens.map((t) => (depth > maxDepth ? t.raw : element(t as MarkedToken, depth + 1)))

const entities: Record<string, string> = { amp: '&', lt: '<', gt: '>', quot: '"', nbsp: '\u00a0' }

function element(t: MarkedToken, depth: number): ComponentChildren {
  const inner = 'tokens' in t && t.tokens ? render(t.tokens, depth) : null
  switch (t.type) {
    case 'space': return null
    case 'text': return inner ?? t.text.replace(/&(amp|lt|gt|quot|nbsp);/g, (_, name: string) => entities[name])
    case 'escape': return t.text
    case 'paragraph': return <p dir="auto">{inner}</p>
    case 'heading': return <p dir="auto" class={`heading-${t.depth}`}><strong>{inner}</strong></p> // a message must not pass for a section of the page
    case 'strong': return <strong>{inner}</strong>
    case 'em': return <em>{inner}</em>
    case 'del': return <del>{inner}</del>
    case 'codespan': return <code>{t.text}</code>
    case 'code': return <pre>{t.text}</pre>
    case 'blockquote': return <blockquote>{inner}</blockquote>
    case 'br': return <br />
    case 'hr': return <hr />
    case 'list': return t.ordered ? <ol start={Number(t.start)}>{render(t.items, depth)}</ol> : <ul>{render(t.items, depth)}</ul>
    case 'list_item': return <li>{inner}</li>
    case 'table': return table(t, depth)
    case 'link': return anchor(t, inner)
    default: return <span class="verbatim">{t.raw}</span> // HTML, images and definitions
  }
}

function table(t: Tokens.Table, depth: number): JSX.Element {
  return (
    <table>
      <thead><tr>{t.header.map((cell) => (cell.text ? <th>{render(cell.tokens, depth)}</th> : <td />))}</tr></thead>
      <tbody>{t.rows.map((row) => <tr>{row.map((cell) => <td>{render(cell.tokens, depth)}</td>)}</tr>)}</tbody>
    </table>
  )
}

/** anchor links only to other web sites, and always shows the host that it really leads to. */
function anchor(t: Tokens.Link, label: ComponentChildren): ComponentChildren {
  const url = URL.canParse(t.href) ? new URL(t.href) : null
  if (!url || !/^https?:$/.test(url.protocol) || url.username || url.password || url.hostname === location.hostname) return t.raw
  return <a class="link" href={url.href} target="_blank" rel="noopener noreferrer"><bdi>{label}</bdi>{t.text !== url.href && <bdi dir="ltr"> ({url.host})</bdi>}</a>
}
