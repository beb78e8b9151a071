// The form in which an operator corrects a page.
import type { JSX } from 'preact'
import { ask, gql } from './api'
import { author } from './estate'
import type { Page } from './schema'
import { NotSaved, useWrite } from './write'

const writing = gql`mutation($path: String!, $text: String!, $version: Int!, $op: String!) { writePage(path: $path, text: $text, version: $version, op: $op) { version } }`

/** PageDraft is an unsaved text, and the version that it is to replace. */
export interface PageDraft { text: string; version: number }

interface Props {
  path: string
  /** The newest version that is known. */
  page: Page
  draft: PageDraft
  keep: (draft: PageDraft | null) => void
}

/** PageEditor replaces a version that was written meanwhile only after it has shown that version. */
export function PageEditor({ path, page, draft, keep }: Props): JSX.Element {
  const write = useWrite()
  const newer = page.version > draft.version && page.text !== draft.text
  const save = (version: number): void => write.run([draft.text, version], async (op) => {
    if (draft.text !== page.text) await ask(writing, { path, text: draft.text, version, op })
    keep(null)
  })
  const cancel = (): void => { if (draft.text === page.text || confirm('Discard what you have typed?')) keep(null) }
  return (
    <form class="page-editor" onSubmit={(e) => { e.preventDefault(); save(draft.version) }}>
      <textarea aria-label="Text of the page" rows={18} autofocus readOnly={write.busy} value={draft.text} onInput={(e) => keep({ ...draft, text: e.currentTarget.value })} />
      {page.document && <p class="soft">This page comes from {page.document}. Correct that document too: after an edit here, a sync no longer updates the page.</p>}
      {newer && (
        <div class="conflict" role="alert">
          <p class="warn">{author(page.by)} has changed the page since you began, and your text is not saved. The page now says:</p>
          <p class="verbatim">{page.text}</p>
        </div>
      )}
      {write.failure && !(newer && write.failure.cause === 'STALE_VERSION') && <NotSaved error={write.failure} />}
      <footer>
        <button type="button" disabled={write.busy} onClick={cancel}>Cancel</button>
        {newer
          ? <button key="replace" type="button" class="do" aria-disabled={write.busy} onClick={() => save(page.version)}>Replace it with mine</button>
          : <button key="save" class="do" aria-disabled={write.busy}>Save</button>}
      </footer>
    </form>
  )
}
