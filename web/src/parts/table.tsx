import type { ComponentChildren } from "preact"
import { Fragment } from "preact"
import { useState } from "preact/hooks"
import { visible } from "../text/visible.ts"
import { prose } from "./prose.tsx"

export interface Column<Row> {
  title: string
  show: (row: Row) => ComponentChildren
  kind?: "number" | "wide" | "prose" | "name" // A name is the row's header. Wide cells wrap, and prose is a message of the node.
}

const STEP = 200

/** Rows under a caption, some hundred at a time so that ten thousand stay smooth. On a narrow screen each row is a card. */
export function Table<Row>({ caption, columns, rows, keyOf, reasonOf, empty }: {
  caption: string
  columns: Column<Row>[]
  rows: Row[]
  keyOf: (row: Row) => string | number
  reasonOf?: (row: Row) => string | null | undefined // A message on a line of its own below the row.
  empty: string
}) {
  const [shown, setShown] = useState(STEP)
  if (rows.length === 0) return <p class="empty">{empty}</p>
  const cell = (row: Row, column: Column<Row>) => column.kind === "name"
    ? <th scope="row">{visible(column.show(row))}</th>
    : column.kind === "prose" ? <td class="wide" data-title={column.title}>{prose(column.show(row))}</td>
    : <td class={column.kind} data-title={column.title}>{visible(column.show(row))}</td>
  return <>
    <table>
      <caption class="unseen">{caption}</caption>
      <thead>
        <tr>{columns.map(column => <th scope="col" class={column.kind}>{column.title}</th>)}</tr>
      </thead>
      <tbody>
        {rows.slice(0, shown).map(row => <Fragment key={keyOf(row)}>
          <tr>{columns.map(column => cell(row, column))}</tr>
          {reasonOf?.(row) && <tr class="reason"><td colSpan={columns.length}>{prose(reasonOf(row))}</td></tr>}
        </Fragment>)}
      </tbody>
    </table>
    {rows.length > shown && <p class="more">
      Showing {shown} of {rows.length} rows <button onClick={() => setShown(shown + 5 * STEP)}>Show more</button>
    </p>}
  </>
}
