// Checks the Drives table and drive_timeout: node drive_pages.mjs URL real|mocked
// The node is called a, and has the replicated drive `shared` with a fence command.
import assert from "node:assert/strict"
import { browse, check, open } from "./browse.mjs"

const [url, mode] = process.argv.slice(2)
const rowOf = (page, hasText) => page.getByRole("table", { name: "Drives" }).getByRole("row").filter({ hasText })

/** Edits one failover setting, and checks that the request has no other setting. */
async function save(page, name, value) {
  await page.getByLabel(name, { exact: true }).fill(value)
  const [request] = await Promise.all([
    page.waitForRequest(one => one.method() === "PUT"),
    page.getByRole("button", { name: "Save" }).click(),
  ])
  assert.deepEqual(request.postDataJSON(), { [name]: value })
  await page.getByText("Saved and applied").waitFor()
}

async function real(page) {
  assert.equal(await page.getByLabel("drive_timeout").inputValue(), "5m")
  await save(page, "drive_timeout", "7m")
  await open(page, "Nodes")
  await rowOf(page, /shared \(replicated\)\s*a\s*mounted.*B of .*B\s*command/).waitFor()
}

async function checkStorage(page) {
  assert.equal(await page.getByRole("heading", { name: "Storage" }).count(), 0)
  const disk = { device: "/dev/<b>sdb</b>", osd: "osd.0", state: "down", total_bytes: null, used_bytes: null }
  await page.route("**/v1/storage", route => route.fulfill({ json: {
    configured: true, state: "degraded", summary: "some data has only two current copies", rebuilt_percent: 40,
    total_bytes: 2 ** 32, used_bytes: 2 ** 30, pending: [], problems: [{ node: "a", text: "packages are missing" }], warnings: [],
    ceph_health: ["1 osds down"], hosts: [{ node: "a", monitor: "up", metadata_server: "standby", disks: [disk] }] } }))
  for (const text of ["only two current copies", "40 % done", "1.0 GiB of 4.0 GiB", "node a: packages are missing", disk.device]) {
    await page.getByText(text).waitFor()
  }
  await check(page, "Storage")
}

/** Shows the states that a healthy cluster does not have. */
async function mocked(page) {
  const warning = "drive nfs has no fence, so cached writes of a failed node can overwrite newer data; set `fence_command`"
  let settings = await (await page.request.get(`${url}/v1/settings/failover`)).json()
  settings = { ...settings, drive_timeout: "5m", warnings: [warning], unfenced_drives: ["nfs"] }
  await page.route("**/v1/settings/failover", route => {
    if (route.request().method() === "PUT") settings = { ...settings, ...route.request().postDataJSON(), version: settings.version + 1 }
    return route.fulfill({ json: settings })
  })
  await page.getByRole("listitem").getByText(warning.replaceAll("`", "")).locator("code").waitFor()
  await page.getByText("No storage fence for nfs").waitFor()
  await save(page, "stop_grace", "2s")
  await page.getByLabel("drive_timeout").fill("soon")
  await page.getByText("Must be a duration").waitFor()
  await save(page, "drive_timeout", "7m")
  await check(page, "Failover with a drive warning")

  const problem = "the storage has not responded for 20s; check the network between this node and the storage"
  const nodes = ["full", "hung", "unmounted", "fencing", "fenced", "unknown"].map((state, index) =>
    ({ node: `n${index}`, state, free_bytes: index === 0 ? 0 : null, total_bytes: index === 0 ? 2 ** 30 : null,
      client: "10.0.0.1:0/1234567890", problem }))
  const faults = { json: { drives: [{ name: "shared", replicated: true, default: true, fence: "cephfs", nodes }] } }
  let response = faults
  await page.route("**/v1/drives", route => route.fulfill(response))
  await open(page, "Nodes")
  for (const { node, state } of nodes) await rowOf(page, node + state).getByText(problem).waitFor()
  await rowOf(page, "0 B of 1.0 GiB").getByText("cephfs, client 10.0.0.1:0/1234567890").waitFor()
  await check(page, "Drives")
  await checkStorage(page)
  const heading = page.getByRole("heading", { name: "Drives" })
  for (const nothing of [{ json: { drives: [] } }, { status: 404, json: { message: "no such route" } }]) {
    response = faults
    await heading.waitFor()
    response = nothing
    await heading.waitFor({ state: "hidden" })
  }
}

await browse(`${url}/#/failover`, { real, mocked }[mode])
