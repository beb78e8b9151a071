import { useState } from 'preact/hooks'
import { changes } from './diff'

const mostLines = 150

/** Changes shows what differs between two documents. */
export function Changes({ before, after }: { before: string; after: string }) {
  const [all, showAll] = useState(false)
  const lines = changes(before, after)
  if (lines.length === 0) return <p class="soft">The text is the same.</p>
  const words = { '+': 'added: ', '-': 'removed: ', ' ': '', '…': 'unchanged lines' }
  return (
    <>
      <pre class="changes" tabIndex={0} aria-label="Changes">
        {lines.slice(0, all ? undefined : mostLines).map((l) => <div class={{ '+': 'plus', '-': 'minus', ' ': '', '…': 'soft' }[l.sign]}><span class="unseen">{words[l.sign]}</span><span aria-hidden="true">{l.sign} </span>{l.text}</div>)}
      </pre>
      {lines.length > mostLines && !all && <p class="soft">And {(lines.length - mostLines).toLocaleString('en')} more lines. <button type="button" class="small" onClick={() => showAll(true)}>Show all</button></p>}
    </>
  )
}
