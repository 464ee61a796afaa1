/** Splits a message at pairs of backticks on one line. The parts at odd positions are code. */
export function splitCode(text: string): string[] {
  return text.split(/`([^`\n]+)`/)
}

/** The node's messages start in lower case. A first word such as `shop.db.1` is a name, which keeps its spelling. */
export function sentence(text: string): string {
  return text.replace(/^[a-z](?=[a-z]*,? )/, letter => letter.toUpperCase())
}
