// Does the main task of each page of a stream node: node stream_pages.mjs URL
import { browse, check, open } from "./browse.mjs"

const agree = (page, name) => page.getByRole("dialog").getByRole("button", { name }).click()

await browse(process.argv[2], async page => {
  await page.getByRole("heading", { name: "Overview" }).waitFor()
  await page.getByText("WAL backlog").waitFor()
  await page.getByRole("banner").getByText("healthy").waitFor()
  await check(page, "Overview")

  await open(page, "Streams")
  await page.getByRole("button", { name: "Create" }).click()
  await page.getByLabel("name", { exact: true }).fill("orders/eu")
  await page.getByLabel("content type").selectOption("application/json")
  await check(page, "the dialog to create a stream")
  await agree(page, "Create")
  const content = page.getByRole("region", { name: "Content of orders/eu" })
  for (const text of ['{"id":12345678901234567890}', '{"id":2}']) {
    await page.getByLabel(/Text to append/).fill(text)
    await page.getByRole("button", { name: "Append" }).click()
    await content.getByText(text).waitFor() // It follows.
  }
  await check(page, "a stream")

  await page.getByRole("button", { name: "Trim" }).click()
  await page.getByLabel("delete all records before").fill("1")
  await agree(page, "Delete records permanently")
  await page.getByText("1 (numbers 1 to 1)").waitFor()
  await page.getByRole("button", { name: "Close" }).click()
  await agree(page, "Close permanently")
  await page.getByText("closed", { exact: true }).waitFor()

  await open(page, "Topics and groups")
  const groups = page.getByRole("table", { name: /^Consumer groups/ })
  await groups.getByRole("row", { name: /^workers .* jobs 1/ }).waitFor()
  await page.getByRole("table", { name: "Topics" }).getByRole("row", { name: "jobs 1 2" }).waitFor()
  await check(page, "Topics and groups")
  await page.getByLabel("Search by group").fill("nobody")
  await page.getByText("No matching consumer groups.").waitFor()

  await open(page, "Nodes")
  await page.getByRole("button", { name: /slots of node/ }).first().click()
  await page.getByLabel("slots", { exact: true }).fill("7")
  await agree(page, "Save")
  await page.getByRole("button", { name: /slots of node \d+, currently 7$/ }).waitFor()
  await check(page, "Nodes")

  await page.context().setOffline(true)
  await page.getByRole("alert").getByText("is not responding").waitFor()
  await check(page, "a page whose node is lost")
  await page.context().setOffline(false)
  await page.getByRole("alert").waitFor({ state: "hidden" })

  await open(page, "Failovers")
  await check(page, "Failovers")
})
