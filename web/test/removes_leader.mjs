// Removes the one of two voters that leads: node removes_leader.mjs URL NODE
import { browse, check, open } from "./browse.mjs"

const [url, node] = process.argv.slice(2)

await browse(url, async page => {
  await open(page, "Nodes")
  await page.getByRole("link", { name: node, exact: true }).click()
  await page.getByRole("button", { name: "Remove" }).click()
  await page.getByLabel("Type the node's name").fill(node)
  await page.getByRole("dialog").getByRole("button", { name: "Remove permanently" }).click()
  await page.getByText(`keep the daemon of ${node} running`).waitFor()
  await check(page, "Nodes after a removal")
})
