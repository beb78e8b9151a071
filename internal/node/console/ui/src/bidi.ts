import { options, type ComponentChildren } from 'preact'

/** These characters reorder all text after them, including the console's own words. */
const controls = /[\u202a-\u202e\u2066-\u2069]/g

function escaped(children: ComponentChildren): ComponentChildren {
  if (Array.isArray(children)) return children.map(escaped)
  return typeof children === 'string' ? children.replace(controls, (c) => `\\u${c.charCodeAt(0).toString(16)}`) : children
}

/** escapeBidiControls shows them as escapes in all rendered text. The values of form fields stay as they are. */
export function escapeBidiControls(): void {
  const next = options.vnode
  options.vnode = (vnode) => {
    if (vnode.type && vnode.type !== 'textarea' && vnode.props.children) vnode.props.children = escaped(vnode.props.children)
    next?.(vnode)
  }
}
