import { ask, Late } from './api'
import type { PageInfo } from './schema'

export type Page<T> = { edges: { node: T }[]; pageInfo: Pick<PageInfo, 'hasNextPage' | 'endCursor'> }

const [usual, least] = [500, 10] // entries of a page

/**
 * pages reads a list to its end, a page at a time. The query has $first and $after, and the list as its only field.
 * A node that is too busy for a page is asked for a smaller one.
 */
export async function* pages<T>(query: string, stop?: AbortSignal): AsyncGenerator<T[]> {
  let first = usual
  for (let after: string | null = null; ; ) {
    let page: Page<T>
    try {
      page = Object.values(await ask<Record<string, Page<T>>>(query, { first, after }, stop))[0]
    } catch (e) {
      first = Math.floor(first / 2)
      if (e instanceof Late && first >= least) continue
      throw e
    }
    yield page.edges.map((e) => e.node)
    if (!page.pageInfo.hasNextPage) return
    after = page.pageInfo.endCursor
  }
}

export const nodesOf = <T>(page?: Page<T> | null): T[] => page?.edges.map((e) => e.node) ?? []
