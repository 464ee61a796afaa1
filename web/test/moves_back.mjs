// Moves an instance back to where it ran before a failover: node moves_back.mjs URL ID NODE
import { browse, check } from "./browse.mjs"

const [url, id, node] = process.argv.slice(2)

await browse(`${url}/#/failover`, async page => {
  await page.getByRole("heading", { name: "Incidents" }).waitFor()
  await page.getByText("reachable again").waitFor()
  await page.getByRole("button", { name: `Move back ${id} to ${node}` }).click()
  const dialog = page.getByRole("dialog")
  await dialog.getByText(`starts on ${node}`).waitFor()
  await check(page, "the dialog to move an instance")
  await dialog.getByRole("button", { name: "Move" }).click()
  await page.getByText("No instances to move back.").waitFor()
  await page.getByLabel("Simulate the failure of node").selectOption(node)
  await page.getByRole("button", { name: "Simulate" }).click()
  await page.getByText(`Without node ${node}, the cluster would lose quorum`)
    .or(page.getByRole("table", { name: `If node ${node} failed` }).getByText(id)).waitFor()
  await check(page, "Failover after an incident")
})
