// What changed between two texts, line by line.
export interface Line { sign: ' ' | '+' | '-' | '…'; text: string }

const most = 4_000_000 // pairs of lines that are compared; beyond it all of the middle counts as changed
const around = 3

/** changes returns the lines that differ, each with a few lines around it. */
export function changes(before: string, after: string): Line[] {
  const [a, b] = [before, after].map((text) => text.replace(/\n$/, '').split('\n'))
  let head = 0
  while (head < a.length && head < b.length && a[head] === b[head]) head++
  let tail = 0
  while (tail < Math.min(a.length, b.length) - head && a.at(-1 - tail) === b.at(-1 - tail)) tail++
  const all = [
    ...a.slice(0, head).map((text): Line => ({ sign: ' ', text })),
    ...middle(a.slice(head, a.length - tail), b.slice(head, b.length - tail)),
    ...a.slice(a.length - tail).map((text): Line => ({ sign: ' ', text })),
  ]
  return near(all)
}

/** middle keeps the longest common run of lines, in their order. */
function middle(a: string[], b: string[]): Line[] {
  if (a.length * b.length > most) return [...a.map((text): Line => ({ sign: '-', text })), ...b.map((text): Line => ({ sign: '+', text }))]
  const wide = b.length + 1
  const common = new Uint32Array((a.length + 1) * wide) // of a from i on and b from j on
  for (let i = a.length - 1; i >= 0; i--) {
    for (let j = b.length - 1; j >= 0; j--) {
      common[i * wide + j] = a[i] === b[j] ? common[(i + 1) * wide + j + 1] + 1 : Math.max(common[(i + 1) * wide + j], common[i * wide + j + 1])
    }
  }
  const out: Line[] = []
  for (let i = 0, j = 0; i < a.length || j < b.length; ) {
    if (i < a.length && j < b.length && a[i] === b[j]) {
      out.push({ sign: ' ', text: a[i++] })
      j++
    } else if (j === b.length || (i < a.length && common[(i + 1) * wide + j] >= common[i * wide + j + 1])) out.push({ sign: '-', text: a[i++] })
    else out.push({ sign: '+', text: b[j++] })
  }
  return out
}

function near(all: Line[]): Line[] {
  const keep = new Set<number>()
  all.forEach((line, i) => {
    if (line.sign !== ' ') for (let n = i - around; n <= i + around; n++) keep.add(n)
  })
  return all.flatMap((line, i): Line[] => (keep.has(i) ? [line] : keep.has(i - 1) && i < all.length ? [{ sign: '…', text: '' }] : []))
}
