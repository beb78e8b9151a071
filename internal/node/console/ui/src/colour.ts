const tints = 6

/** tint is the class that colours what a node holds. It depends on the id alone, and consecutive ids differ. */
export function tint(node: string | null): string {
  if (!node) return 'tint-none'
  return `tint-${node.split('').reduce((sum, c) => sum + c.charCodeAt(0), 0) % tints}`
}
