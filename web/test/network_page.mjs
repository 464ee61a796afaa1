// Checks the Network page and the addresses on the stack and instance pages: node network_page.mjs URL IMAGE FLOATING_IP
// The cluster is new and has one node, named a.
import assert from "node:assert/strict"
import { browse, check, open } from "./browse.mjs"

const [url, image, floatingIp] = process.argv.slice(2)

async function api(method, path, body) {
  const response = await fetch(url + path, { method, headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) })
  assert.equal(response.status, 200, await response.clone().text())
  return response.json()
}

/** Waits for a table row that contains all the texts. */
function row(page, caption, ...texts) {
  const rows = page.getByRole("table", { name: caption, exact: true }).getByRole("row")
  return texts.reduce((found, hasText) => found.filter({ hasText }), rows).waitFor()
}

function fact(page, name, hasText) {
  return page.locator(".facts > div").filter({ has: page.getByText(name, { exact: true }), hasText }).waitFor()
}

const service = { image, pull_policy: "never", init: true, command: ["sleep", "1000000"] }
const compose = JSON.stringify({
  services: {
    web: { ...service, ports: ["8080:80"], deploy: { replicas: 2 } },
    sick: { ...service, healthcheck: { test: ["CMD", "false"], interval: "1s" }, deploy: { endpoint_mode: "dnsrr" } },
    agent: { ...service, network_mode: "host" },
  },
})

async function checkEmptyStates(page) {
  await api("PUT", "/v1/settings/network", { enabled: false })
  await open(page, "Network")
  await page.getByRole("status").filter({ hasText: "network.enabled=true", hasNotText: "finalize-upgrade" }).waitFor()
  await page.getByText("No cluster networks yet.").waitFor()
  await check(page, "Network while it is off")
  await page.route("**/v1/cluster", route => route.fulfill({ json: { format_level: 5 } }))
  await page.getByRole("status").filter({ hasText: /level 5.*finalize-upgrade/ }).waitFor()
  await page.unroute("**/v1/cluster")
}

async function checkLiveUpdates(page) {
  await api("PUT", "/v1/settings/network", { enabled: true, floating_ip: floatingIp })
  await row(page, "Tunnels", /^aup$/)
  await api("PUT", "/v1/stacks/shop", { compose })
  await row(page, "Services", "shop.web", "8080→80 ingress", "2 of 2")
  const web = await api("GET", "/v1/services/shop.web")
  const virtualIp = web.networks[0].virtual_ip
  const address = web.backends[1].addresses.shop_default
  await row(page, "Networks", "shop_default", (await api("GET", "/v1/networks/shop_default")).subnet)
  await row(page, "Services", "shop.web", virtualIp)
  await row(page, "Services", "shop.sick", "DNS round robin", "0 of 1")
  await row(page, "Services", "shop.agent", "not on the cluster network")
  await row(page, "Backends", "shop.web.2", address, "serving")
  await row(page, "Backends", "shop.sick.1", "unhealthy")
  assert.equal(await page.getByRole("link", { name: "shop.agent.1" }).count(), 0, "an instance without an address is no backend")
  await fact(page, "floating IP", floatingIp)
  await fact(page, "floating IP holder", /holdera\s*$/)
  await check(page, "Network")
  return { virtualIp, address }
}

async function checkProblemsStayText(page) {
  const markup = "<b>bold</b>"
  const status = await api("GET", "/v1/network")
  const nodes = [{ ...status.nodes[0], state: "down", problem: markup, unreached: ["b"], blocked_ports: ["80/tcp"] }]
  await page.route("**/v1/network", route => route.fulfill({ json: { ...status, nodes, warnings: [markup] } }))
  await row(page, "Tunnels", "down", "80/tcp", markup)
  await page.getByRole("status").getByText(markup).waitFor()
  await check(page, "Network with a problem")
  await page.unroute("**/v1/network")
}

await browse(url, async page => {
  await checkEmptyStates(page)
  const { virtualIp, address } = await checkLiveUpdates(page)
  await checkProblemsStayText(page)

  await page.getByLabel("Search name or address").fill(address)
  await page.getByRole("link", { name: "shop.sick", exact: true }).waitFor({ state: "hidden" })
  await page.getByRole("link", { name: "shop.web.2" }).click()
  await fact(page, "addresses", address)
  await fact(page, "backend state", "serving")
  await fact(page, "service's virtual IPs", virtualIp)
  await check(page, "an instance on the cluster network")

  await page.getByRole("link", { name: "shop", exact: true }).click()
  await page.getByRole("heading", { name: "Stacks / shop" }).waitFor()
  await row(page, "Services", "web", "2 of 2", virtualIp, "8080→80 ingress")
  await check(page, "a stack on the cluster network")
})
