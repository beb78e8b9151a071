// The files of a message. Strangers send them, so none is ever opened as a document.
import type { JSX } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { download } from './api'
import type { Attachment } from './schema'

const [maxPhoto, maxSide] = [8 << 20, 640] // bytes that are fetched unasked; pixels of a thumbnail

const size = (bytes: number): string => (bytes < 1000 ? `${bytes} B` : bytes < 1e6 ? `${Math.round(bytes / 1000)} kB` : `${(bytes / 1e6).toFixed(1)} MB`)

export const Attachments = ({ files }: { files: Attachment[] }): JSX.Element => <ul class="files" aria-label="Attachments">{files.map((f) => <File file={f} />)}</ul>

function File({ file }: { file: Attachment }): JSX.Element {
  const [failed, fail] = useState('')
  const { name, path, bytes } = file
  const save = async (): Promise<void> => {
    const href = URL.createObjectURL(await download(path!))
    Object.assign(document.createElement('a'), { href, download: name }).click()
    setTimeout(() => URL.revokeObjectURL(href), 60_000)
  }
  const label = <><bdi class="ellipsis">{name}</bdi>{bytes !== null && <span class="soft">{size(bytes)}</span>}</>
  if (!path) return <li><p class="file">{label}</p>{file.leftOut && <p class="warn">Not stored: {file.leftOut}</p>}</li>
  return (
    <li>
      <button class="file" title="Download" onClick={() => { fail(''); save().catch((e: Error) => fail(e.message)) }}>
        {/^image\/(png|jpeg|gif|webp)$/.test(file.type) && bytes! <= maxPhoto && <Thumbnail path={path} />}
        {label}
      </button>
      {failed && <p class="warn" role="alert">{failed}</p>}
    </li>
  )
}

/** Thumbnail draws pixels alone: createImageBitmap decodes no SVG or HTML, whatever type the sender gave. */
function Thumbnail({ path }: { path: string }): JSX.Element {
  const canvas = useRef<HTMLCanvasElement>(null)
  const [drawn, setDrawn] = useState(false)
  useEffect(() => {
    const stop = new AbortController()
    const draw = async (): Promise<void> => {
      const image = await createImageBitmap(await download(path, stop.signal))
      const scale = Math.min(1, maxSide / Math.max(image.width, image.height))
      const to = Object.assign(canvas.current!, { width: Math.ceil(image.width * scale), height: Math.ceil(image.height * scale) })
      to.getContext('2d')!.drawImage(image, 0, 0, to.width, to.height)
      image.close()
      setDrawn(true)
    }
    draw().catch(() => setDrawn(false)) // it stays a file like any other, whose download says what is wrong
    return () => stop.abort()
  }, [path])
  return <canvas ref={canvas} hidden={!drawn} />
}
