import { useLayoutEffect, useRef, useState } from 'preact/hooks'

export const row = 34 // pixels, as in style.css
const around = 5 // rows that are drawn before they are seen

/** useWindow tells which rows of a long list are on screen, so that only those are drawn. */
export function useWindow(length: number) {
  const list = useRef<HTMLDivElement>(null)
  const [seen, see] = useState({ first: 0, last: 40 })
  useLayoutEffect(() => {
    const box = list.current!
    const look = () => {
      const first = Math.max(0, Math.floor(box.scrollTop / row) - around)
      const last = first + Math.ceil(box.clientHeight / row) + 2 * around
      see((was) => (was.first === first && was.last === last ? was : { first, last }))
    }
    const sized = new ResizeObserver(look)
    sized.observe(box)
    box.addEventListener('scroll', look, { passive: true })
    return () => {
      sized.disconnect()
      box.removeEventListener('scroll', look)
    }
  }, [length])
  return [seen, list] as const
}
