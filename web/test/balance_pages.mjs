// Tests the Balance and Backups pages of a stream node. Usage: node balance_pages.mjs URL TASK.
// If SCREENSHOTS names a directory, it receives a picture of each view.
import assert from "node:assert/strict"
import { browse, check, open } from "./browse.mjs"

const [url, task] = process.argv.slice(2)
const MARKUP = "<img src=x onerror=alert(1)>"

const button = (scope, name) => scope.getByRole("button", { name })
const row = (page, table, name) => page.getByRole("table", { name: table }).getByRole("row", { name })
const fact = (page, name) => page.locator(".facts > div").filter({ has: page.getByText(name, { exact: true }) })

async function inspect(page, name) {
  await check(page, name)
  assert.equal(await page.locator("main img").count(), 0, "user text became markup")
  if (!process.env.SCREENSHOTS) return
  const save = variant => page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}${variant}.png`, fullPage: true })
  const size = page.viewportSize()
  await save("")
  await page.emulateMedia({ colorScheme: "dark" })
  await page.setViewportSize({ width: 380, height: 800 })
  await save("-narrow-dark")
  await page.emulateMedia({ colorScheme: "light" })
  await page.setViewportSize(size)
}

async function confirm(page, action) {
  await button(page, action).click()
  await button(page.getByRole("dialog"), action).click()
}

async function signIn(page, token) {
  await page.evaluate(() => sessionStorage.clear())
  await page.reload()
  await page.getByLabel("This node requires an access token").fill(token)
  await button(page, "Sign in").click()
}

/** Expects eight streams on node 1 (one pinned, two for tokens), an empty node 2, a running and a completed backup. */
async function cluster(page) {
  await signIn(page, process.env.VIEWER)
  await fact(page, "last backup").getByText(/\d (s|min) ago/).waitFor()
  await page.getByRole("region", { name: "Problems" }).getByText("different timeouts").waitFor()
  await page.getByRole("banner").getByText(/^warning: \d+ problems?$/).waitFor()
  await inspect(page, "overview")
  await open(page, "Backups")
  await row(page, "Completed backups", MARKUP).waitFor()
  await row(page, "Running backups", "node 1").waitFor()
  await inspect(page, "backups")

  await open(page, "Balance")
  await page.getByText("nodes have different timeouts").waitFor()
  await row(page, "Load of each node", "1 live active 1 8 (+100 %) 4 ").waitFor()
  await row(page, "Pinned streams", `${MARKUP}0 1`).waitFor()
  await row(page, "Planned moves", MARKUP).first().waitFor()
  assert.equal(await row(page, "Planned moves", / 1 2$/).count(), 4)
  await inspect(page, "balance")
  for (const action of ["Rebalance", "Turn on"]) {
    await confirm(page, action)
    await page.getByRole("dialog").getByRole("alert").getByText("operator").waitFor()
    if (action === "Rebalance") await inspect(page, "balance-refused")
    await page.keyboard.press("Escape")
  }

  await signIn(page, process.env.OPERATOR)
  await confirm(page, "Rebalance")
  await page.getByText("The rebalance finished after 4 moves.").waitFor()
  await row(page, "Load of each node", "2 live active 1 4 4 ").waitFor()
  await fact(page, "state").getByText("balanced", { exact: true }).waitFor()
  await inspect(page, "balanced")
  for (const state of ["on", "off"]) {
    await confirm(page, `Turn ${state}`)
    await fact(page, "automatic balancing").getByText(state, { exact: true }).waitFor()
  }
}

/** Expects a single node at format level 7 without backups. */
async function beforeUpgrade(page) {
  await fact(page, "last backup").getByText("clouduler admin backup --to DIR").waitFor()
  await inspect(page, "overview-empty")
  await open(page, "Backups")
  await page.getByText("No backup has completed yet").getByText("clouduler admin backup --to DIR").waitFor()
  await page.getByRole("status").getByText("This cluster is at level 7").waitFor()
  await inspect(page, "backups-empty")
  await open(page, "Balance")
  await page.getByText("There is only one node").waitFor()
  await page.getByRole("status").getByText("finalize-upgrade").waitFor()
  assert.equal(await page.getByRole("main").getByRole("button").count(), 0)
  await inspect(page, "balance-single")

  // An older release responds to these routes as it does to any unknown path.
  await page.route(/\/admin\/(balance|backups)$/, route => route.continue({ url: `${url}/admin/unknown` }))
  await page.getByText("older release without balancing").waitFor()
  await open(page, "Backups")
  await page.getByText("older release without online backups").waitFor()
  await open(page, "Overview")
  await page.getByText("WAL backlog").waitFor()
  assert.equal(await fact(page, "last backup").count() + await page.getByRole("alert").count(), 0)
}

await browse(url, { cluster, beforeUpgrade }[task])
