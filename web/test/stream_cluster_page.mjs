// Tests the badge of a stream cluster with several healthy nodes. Usage: node stream_cluster_page.mjs URL
import { browse, check } from "./browse.mjs"

await browse(process.argv[2], async page => {
  await page.getByRole("banner").getByText("no problems seen by this node").waitFor()
  await check(page, "Overview")
})
