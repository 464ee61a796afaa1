// Operates the stack `shop` of tests/containers/scenario/operations/web_operations_test.py in the browser.
// Usage: node operations_pages.mjs URL TASK, with an access token in TOKEN. If SCREENSHOTS names a directory, it
// receives a picture of each view.
import assert from "node:assert/strict"
import { createInterface } from "node:readline"
import { agree, browse, button, inspect, link, open, rows, until } from "./browse.mjs"

const [url, task] = process.argv.slice(2)
const MARKUP = "<img src=x onerror=document.title=1>"
const CLEANED = `${MARKUP} red \\u202eevil\\x08 end`

const tab = (page, name) => link(page.getByRole("navigation", { name: "Stack" }), name).click()

async function assertOnlyText(page) {
  assert.equal(await page.locator("img").count(), 0)
  assert.match(await page.title(), /Clouduler/)
  assert.doesNotMatch(await page.locator("body").textContent(), /(?![\t\n])[\p{Cc}\p{Bidi_Control}]/u)
}

async function ticks(page, instance) {
  const lines = await page.getByRole("log").locator(".log-line").allTextContents()
  return lines.filter(line => line.includes(instance)).flatMap(line => /tick (\d+)$/.exec(line)?.[1] ?? []).map(Number)
}

/** Waits for new lines of both instances, and checks that no line is missing or repeated. */
async function awaitMoreTicks(page) {
  for (const instance of ["shop.web.1", "shop.web.2"]) {
    const last = (await ticks(page, instance)).at(-1) ?? 0
    await until(`new lines of ${instance}`, async () => (await ticks(page, instance)).at(-1) > last + 2)
    const numbers = await ticks(page, instance)
    assert.deepEqual(numbers, numbers.map((_, at) => numbers[0] + at))
  }
}

/** Asks the calling test to do something, and waits until it is done. */
async function request(action) {
  const input = createInterface({ input: process.stdin })
  console.log(action)
  await new Promise(resolve => input.once("line", resolve))
  input.close()
}

const TASKS = {
  async logs(page) {
    await tab(page, "Logs")
    await page.getByRole("log").locator(".is-stderr").getByText(CLEANED).first().waitFor()
    await awaitMoreTicks(page)
    await assertOnlyText(page)
    await inspect(page, "logs")

    await page.getByLabel("Service", { exact: true }).selectOption("web")
    await page.getByRole("log", { name: "Logs of shop.web" }).waitFor()
    await awaitMoreTicks(page)
    assert.doesNotMatch(await page.getByRole("log").textContent(), /shop\.sick/)
    const closed = page.waitForEvent("requestfailed", failed => failed.url().includes("/logs?"))
    await button(page, "Pause").click()
    await closed
    const frozen = await page.getByRole("log").textContent()
    for (let polls = 0; polls < 2; polls++) await page.waitForResponse("**/v1/stacks/shop")
    assert.equal(await page.getByRole("log").textContent(), frozen)
    await button(page, "Resume").click()
    await awaitMoreTicks(page)
  },

  async reconnect(page) {
    await link(page, "Logs of web").click()
    await awaitMoreTicks(page)
    await request("stop")
    await page.getByRole("status").getByText("reconnecting").waitFor()
    await request("start")
    await page.getByRole("status").getByText("live", { exact: true }).waitFor()
    await awaitMoreTicks(page)
  },

  async health(page) {
    await rows(page, "Instances", "shop.sick.1", "unhealthy", "clouduler/test:1", /\d (s|min)/).waitFor()
    await assertOnlyText(page)
    await link(page, "shop.sick.1").click()
    await rows(page, "Health checks", `check ${CLEANED}`).first().waitFor()
    await page.getByText(/failed checks? in a row/).waitFor()
    await page.getByLabel("Logs of shop.sick.1").getByText(CLEANED).waitFor()
    await assertOnlyText(page)
    await inspect(page, "instance")
    await link(page, "shop").click()
    await link(page, "shop.db.1").click()
    await page.getByText("This container has no health check.").waitFor()
    await open(page, "Events")
    await page.getByText("stack shop was deployed").first().waitFor()
    await assertOnlyText(page)
  },

  async usage(page) {
    const cells = (...texts) => rows(page, "Resource use", ...texts).locator("td").allTextContents()
    await tab(page, "Resource use")
    await rows(page, "Resource use", "shop.web.1").waitFor()
    assert.match((await cells("shop.web.1")).join("|"), /^a\|(–|[\d.]+ %)\|(–|[\d.]+ \w*B)\|[^|]+\|0$/)
    // Docker cannot measure containers on a test host without a memory cgroup, so the figures are substituted.
    const figures = { cpu_percent: 12.34, memory_bytes: 3 << 20, memory_limit_bytes: 1 << 30, restarts: 2 }
    const instances = [{ id: "shop.web.1", node: "a", ...figures }]
    await page.route("**/shop/stats", route => route.fulfill({ json: { instances, warnings: ["node c is unreachable"] } }))
    await page.getByRole("status").getByText("node c is unreachable").waitFor()
    assert.deepEqual(await cells("shop.web.1"), ["a", "12.3 %", "3.0 MiB", "1.0 GiB", "2"])
    await inspect(page, "stack-usage")

    await open(page, "Nodes")
    await rows(page, "Resource use", /^a/).waitFor()
    assert.deepEqual([(await cells(/^a/))[0], (await cells(/^b/))[0]], ["4", "0"], "containers on each node")
    await inspect(page, "node-usage")
    await link(page, "a").click()
    await page.getByRole("heading", { name: "Nodes / a" }).waitFor()
    await rows(page, "Resource use", /^a/).waitFor()
    assert.equal(await rows(page, "Resource use").count(), 1)
  },

  async forbidden(page) {
    await button(page, "Restart web").click()
    await agree(page, "Restart")
    await page.getByRole("dialog").getByRole("alert").getByText("grants viewer, but this request requires operator").waitFor()
    await inspect(page, "forbidden")
  },

  async secondWriter(page) {
    await button(page, "Scale db").click()
    for (const invalid of ["", "-1", "1.5"]) {
      await page.getByRole("dialog").getByLabel("replicas").fill(invalid)
      await page.getByText("Enter a whole number").waitFor()
      assert.ok(await button(page.getByRole("dialog"), "Scale").isDisabled())
    }
    await page.getByRole("dialog").getByLabel("replicas").fill("2")
    await agree(page, "Scale")
    await page.getByRole("dialog").getByRole("alert").getByText("shared_writers").waitFor()
    await inspect(page, "second-writer")
    await agree(page, "Cancel")
    await button(page, "Restart db").click()
    await agree(page, "Cancel")
  },

  async scaleAndRollBack(page) {
    await button(page, "Scale web").click()
    await page.getByRole("dialog").getByLabel("replicas").fill("3")
    await page.getByText("This adds 1 instance.").waitFor()
    await page.keyboard.press("Enter")
    await rows(page, "Instances", "shop.web.3", "running").waitFor()
    await tab(page, "History")
    await rows(page, "Versions", "current", "scale of web").waitFor()
    await page.getByRole("button", { name: /^Roll back to version/ }).first().click()
    await inspect(page, "rollback")
    await agree(page, "Roll back")
    await rows(page, "Versions", "current", "rollback to version").waitFor()
    await inspect(page, "history")
  },

  async restart(page) {
    await button(page, "Restart web").click()
    await agree(page, "Restart")
    await page.getByText("Requested a restart of shop.web.").waitFor()
    await rows(page, "Updates", "web", "updating").waitFor()
    await inspect(page, "overview")
    await rows(page, "Updates", "web", "completed").waitFor()
  },
}

await browse(`${url}/#/stacks/shop`, async page => {
  await page.getByLabel("This node requires an access token").fill(process.env.TOKEN)
  await button(page, "Sign in").click()
  await link(page, "shop.web.1").waitFor()
  await TASKS[task](page)
})
