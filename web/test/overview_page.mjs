// Checks the overview of the cluster of tests/main/scenario/web_test.py: node overview_page.mjs URL TASK
// The cluster has the nodes a, b and c. The stack `wiki` runs on node c, where it has a local volume.
import assert from "node:assert/strict"
import { browse, button, inspect, link, open, rows, until } from "./browse.mjs"

const [url, task] = process.argv.slice(2)

const badge = (page, hasText) => page.getByRole("banner").getByRole("link", { name: /^Cluster:/ }).filter({ hasText })
const tile = (page, title, value) => page.locator(".tile").filter({ hasText: title }).getByText(value, { exact: true })
const section = (page, name) => page.getByRole("region", { name, exact: true })
const item = (page, name, ...texts) =>
  texts.reduce((found, hasText) => found.filter({ hasText }), section(page, name).getByRole("listitem"))
const machine = (page, name) => page.locator(".machine").filter({ has: link(page, name) })

/** Counts the visible elements whose text or background has the color of a healthy state. */
function countGreen(page) {
  return page.evaluate(() => {
    const probe = document.body.appendChild(document.createElement("i"))
    probe.style.color = "var(--good)"
    const green = getComputedStyle(probe).color
    probe.remove()
    return [...document.querySelectorAll("body *")].map(one => getComputedStyle(one))
      .filter(style => [style.color, style.backgroundColor, style.borderTopColor].includes(green)).length
  })
}

async function tabTo(page, target) {
  for (let presses = 0; !await target.evaluate(element => element === document.activeElement); presses++) {
    assert.ok(presses < 100, "the keyboard does not reach the element")
    await page.keyboard.press("Tab")
  }
}

async function healthy(page) {
  await badge(page, "healthy").waitFor()
  await tile(page, "Applications", "3 of 3 up").waitFor()
  await tile(page, "Nodes", "3 of 3 up").waitFor()
  await page.getByText("but these stacks do not: wiki").waitFor()
  await link(machine(page, "c"), "wiki.db.1").waitFor()
  assert.equal(await section(page, "Problems").count(), 0)
  const notice = page.getByText("are not backed up")
  assert.ok(await notice.isHidden())
  assert.ok(await countGreen(page) > 0)
  await inspect(page, "overview-healthy")

  await tabTo(page, page.getByText(/notices? about this cluster's setup/))
  await page.keyboard.press("Enter")
  await notice.waitFor()
  await page.reload()
  await tabTo(page, link(section(page, "Applications"), "wiki"))
  await page.keyboard.press("Enter")
  await page.getByRole("heading", { name: "Stacks / wiki" }).waitFor()

  await open(page, "Volumes")
  await rows(page, "Volumes", /^\.\/postgres/, "node c").waitFor()
  await inspect(page, "volumes-binds")
  const { volumes } = await (await page.request.get(`${url}/v1/volumes`)).json()
  const backup = { state: "ok", last_at: null, bytes: 3 << 20 }
  await page.route("**/v1/volume-backups", route =>
    route.fulfill({ json: { repository: "/backups", warnings: [], volumes: volumes.map(one => ({ ...one, backup })) } }))
  await rows(page, "Volumes", "./postgres", "3.0 MiB at last backup").waitFor()
}

/** Only the status hangs, as it does when the node's logic thread is stuck. Then the whole node is gone. */
async function stale(page) {
  const alert = page.getByRole("alert").filter({ hasText: "The information below is stale" })
  await badge(page, "healthy").waitFor()
  await page.route("**/v1/status", () => {})
  await alert.waitFor()
  await page.waitForResponse("**/v1/instances")
  assert.equal(await countGreen(page), 0)
  await page.unroute("**/v1/status")
  await badge(page, "healthy").waitFor()

  await page.context().setOffline(true)
  await badge(page, "not responding").waitFor()
  await tile(page, "Condition", "Unknown").waitFor()
  assert.equal(await countGreen(page), 0)
  await inspect(page, "overview-lost")
  await page.context().setOffline(false)
  await alert.waitFor({ state: "hidden" })
}

/** Node c is off, and the stack `mail` is in a crash loop. */
async function broken(page) {
  await item(page, "Problems", "critical", "Node c is unreachable").locator("code").getByText("clouduler node rm c").waitFor()
  await item(page, "Applications", "wiki", "failed").waitFor()
  await item(page, "Applications", "mail", "failed", "keeps restarting").waitFor()
  await item(page, "Applications", "shop", "instances up").waitFor()
  await machine(page, "c").getByText("unreachable").waitFor()
  await machine(page, "Waiting for a node").getByText("wiki.db.1").waitFor()
  await tile(page, "Survives another failure", "No").waitFor()
  assert.doesNotMatch(await page.getByRole("main").textContent(), /`/)
  await inspect(page, "overview-broken")

  await link(section(page, "Problems"), "stack wiki").first().click()
  await rows(page, "Services", "db", "failed").waitFor()
  await rows(page, "Instances", "cannot be placed").waitFor()
  assert.doesNotMatch(await page.getByRole("main").textContent(), /`|0 of 0/)
  await inspect(page, "stack-broken")
  for (const title of ["Stacks", "Instances", "Nodes", "Failover", "Volumes", "Network", "Events"]) {
    await open(page, title)
    await badge(page, /critical: \d+ problems/).waitFor()
    await page.getByRole("table").first().waitFor()
    if (title === "Network") await rows(page, "Services", "wiki.db").locator(".badge.bad").waitFor()
    if (title.endsWith("s")) await inspect(page, `${title.toLowerCase()}-broken`)
  }
}

async function noQuorum(page) {
  await badge(page, "no quorum").waitFor()
  await page.getByRole("alert").getByText("The information below is stale").waitFor()
  await tile(page, "Applications", "Unknown").waitFor()
  await machine(page, "a").waitFor()
  assert.equal(await countGreen(page), 0)
  await inspect(page, "overview-no-quorum")
}

/** Substitutes 200 stacks on 10 nodes, with markup in the reasons. */
async function large(page) {
  const markup = "<img src=x onerror=alert(1)>"
  const verdictOf = at => at % 25 === 24 ? { state: "failed", why: `${markup} run \`echo ${markup}\``, cause: "exited" } : { state: "up", why: null }
  const nodes = Array.from({ length: 10 }, (_, at) => ({ name: `node-${at}`, role: "voter", state: "up", leader: at === 0 }))
  const stacks = Array.from({ length: 200 }, (_, at) => ({ name: `app-${at}`, verdict: verdictOf(at), up: 3, instance_count: 3 }))
  const instances = stacks.flatMap(({ name, verdict }, at) => [1, 2, 3].map(slot =>
    ({ id: `${name}.web.${slot}`, stack: name, node: `node-${(at + slot) % 10}`, desired: "running", state: "running", verdict })))
  const problems = stacks.filter(({ verdict }) => verdict.why).map(({ name, verdict }) =>
    ({ id: name, kind: "service-failed", severity: "critical", subject: `${name}.web`, since: null, text: verdict.why, remedy: "" }))
  const status = await (await page.request.get(`${url}/v1/status`)).json()
  await page.route("**/v1/status", route => route.fulfill({ json: { ...status, state: "critical", problems, nodes, stacks } }))
  await page.route("**/v1/instances", route => route.fulfill({ json: { instances, leaving: [] } }))

  await tile(page, "Applications", "192 of 200 up").waitFor()
  await machine(page, "node-9").getByText("60 instances").waitFor()
  await item(page, "Problems").first().locator("code").getByText(`echo ${markup}`).waitFor()
  assert.equal(await page.locator("img").count(), 0)
  assert.equal(await item(page, "Applications", "failed").count(), 8, "the short list has every failed application")
  assert.ok(await page.evaluate(() => document.documentElement.scrollHeight) < 2 * 800, "the page fits on two screens")
  await inspect(page, "overview-large")
  await button(page, "Show all 200 applications").click()
  await until("all applications", async () => await item(page, "Applications").count() === 200)
  await page.getByLabel("Search by name or state").fill("app-123")
  await link(machine(page, "node-4"), "app-123.web.1").waitFor()
  assert.equal(await item(page, "Applications").count(), 1)
}

await browse(url, { healthy, stale, broken, noQuorum, large }[task])
