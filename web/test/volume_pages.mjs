// Operates the volumes of tests/containers/scenario/operations/volume_records_test.py: node volume_pages.mjs URL
// The stack `ui` runs on node a, and node a has a foreign Docker volume `ui_extra` with data.
import assert from "node:assert/strict"
import { agree, browse, button, inspect, link, open, rows, until } from "./browse.mjs"

const [url] = process.argv.slice(2)

async function stopAndStart(page) {
  await button(page, "Stop app").click()
  await agree(page, "Stop")
  await rows(page, "Services", "app", "stopped").waitFor()
  await button(page, "Start app").click()
  await agree(page, "Start")
  await page.getByRole("list", { name: "Effect on volumes" }).getByText("kept on node a").waitFor()

  await button(page, "Stop …").click()
  await agree(page, "Stop")
  await page.getByText("This stack is stopped.").waitFor()
  await inspect(page, "stopped-stack")
  await open(page, "Stacks")
  await rows(page, "Stacks", "ui", "stopped").waitFor()
  await open(page, "Volumes")
  await rows(page, "Volumes", "ui_data", "present", "ui.app").waitFor()
  assert.equal(await button(page, "Remove ui_data on node a").count(), 0)
  await open(page, "Stacks")
  await link(page, "ui").click()
  await button(page, "Start …").click()
  await agree(page, "Start")
  await button(page, "Stop …").waitFor()
}

async function adoptAfterRefusal(page) {
  const editor = page.getByLabel("Compose file of ui")
  await editor.fill((await editor.inputValue()).replaceAll("data:", "extra:"))
  await button(page, "Deploy").click()
  await page.getByRole("alert").getByText("--adopt-volume ui_extra").waitFor()
  await page.getByLabel("--adopt-volume").fill("ui_extra")
  await inspect(page, "refused-deploy")
  await button(page, "Preview").click()
  const effects = page.locator("form").getByRole("list", { name: "Effect on volumes" })
  await effects.getByText("left behind on node a").waitFor()
  await inspect(page, "preview")
  await button(page, "Deploy").click()
  await page.getByRole("status").getByText("Deployed", { exact: true }).waitFor()
  await effects.getByText("adopted on node a").waitFor()
  assert.equal(await page.getByLabel("--adopt-volume").count(), 0)
}

async function remove(page) {
  await open(page, "Volumes")
  await rows(page, "Volumes", "ui_extra", "ui.app.1").waitFor()
  await button(page, "Remove ui_data on node a").waitFor()
  await inspect(page, "volumes")
  await button(page, "Remove ui_data on node a").click()
  assert.ok(await button(page.getByRole("dialog"), "Remove").isDisabled())
  await page.getByLabel("Type the volume's name").fill("ui_data")
  await inspect(page, "remove-volume")
  await agree(page, "Remove")
  await page.getByText("Removed ui_data from node a.").waitFor()
  await until("the row to disappear", async () => await rows(page, "Volumes", "ui_data").count() === 0)
}

async function move(page) {
  await button(page, "Move ui_extra on node a").click()
  await page.getByLabel("destination").selectOption("drive:shared")
  await page.getByRole("dialog").getByText("ui.app.1 will stop.").waitFor()
  await inspect(page, "move-volume")
  await agree(page, "Move")
  await rows(page, "Jobs", "ui_extra", "done").waitFor()
  await rows(page, "Volumes", "ui_extra.retired-", "node a").waitFor()
  await rows(page, "Volumes", "drive:shared/", "present", "ui.app.1").waitFor()
  await inspect(page, "moved")
}

await browse(`${url}/#/stacks/ui`, async page => {
  await stopAndStart(page)
  await adoptAfterRefusal(page)
  await remove(page)
  await move(page)
})
