import { FileTable } from "./file_table.tsx"

export function FilesPage() {
  return <>
    <h1>Configs and secrets</h1>
    <p class="hint">Stacks refer to these configs and secrets by name, with <code>external: true</code>. Configs and secrets that a compose
      file defines itself are not listed here.</p>
    <FileTable kind="config" />
    <FileTable kind="secret" />
  </>
}
