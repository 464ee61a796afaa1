// Does the main task of each page of a container node: node container_pages.mjs URL IMAGE REPOSITORY
// The node is called a, and is alone. Its cluster has a recovery key, and the git repository is empty.
import { browse, check, open, until } from "./browse.mjs"

const [url, image, repository] = process.argv.slice(2)
const compose = command => `services:
  web:
    image: ${image}
    command: ["sh", "-c", "echo ${command}; exec sleep 1000000"]
    stop_grace_period: 9m
    stop_signal: SIGKILL
`
const agree = (page, name) => page.getByRole("dialog").getByRole("button", { name }).click()

await browse(`${url}/#/failover`, async page => {
  await page.getByRole("heading", { level: 1, name: "Failover" }).waitFor()
  await page.getByLabel("fence_timeout").fill("10m")
  await page.getByText("Must be shorter than node_timeout").waitFor()
  await page.getByLabel("fence_timeout").fill("3500ms")
  await page.getByRole("button", { name: "Save" }).click()
  await page.getByText("Saved and applied").waitFor()

  const composeLane = page.getByText("Stacks with the compose defaults", { exact: true })
  await page.request.put(`${url}/v1/settings/failover`, { data: { stop_grace: "default" }, failOnStatusCode: true })
  await composeLane.waitFor()
  await page.getByLabel("stop_grace").fill("1s") // An explicit value applies to all stacks.
  await composeLane.waitFor({ state: "detached" })
  await page.getByRole("button", { name: "Save" }).click()
  await page.getByText("Saved and applied").waitFor()

  await open(page, "Stacks")
  await page.getByRole("link", { name: "Deploy a stack" }).click()
  await page.getByLabel("Name", { exact: true }).fill("shop")
  const editor = page.getByLabel("Compose file of shop")
  await editor.fill(compose("hello").replace("command:", "comand:"))
  await page.getByRole("button", { name: "Deploy" }).click()
  await page.getByRole("button", { name: "line 4" }).waitFor() // What the parser says is at its line.
  await check(page, "a compose file with a mistake")
  await editor.fill(compose("hello"))
  await page.getByRole("button", { name: "Deploy" }).click()
  await page.getByRole("heading", { name: "Stacks / shop" }).waitFor()
  await page.getByText("running", { exact: true }).waitFor()
  await editor.fill(compose("hello").replace("9m", "8m"))
  await page.getByLabel("Changes to deploy").getByText("+     stop_grace_period: 8m").waitFor()
  await check(page, "a stack")

  await open(page, "Instances")
  await check(page, "Instances")
  await page.getByRole("link", { name: "shop.web.1" }).click()
  await page.getByLabel("Logs of shop.web.1").getByText("hello").waitFor()
  await check(page, "an instance")

  await open(page, "Failover") // Claim C16: the warning names the service whose grace is too long.
  await page.getByRole("status").getByText("stop_grace_period of shop.web (9m)").waitFor()
  await check(page, "Failover")

  await open(page, "Nodes")
  await check(page, "Nodes")
  await page.getByRole("link", { name: "a", exact: true }).click()
  await page.getByRole("button", { name: "Pause" }).click()
  await agree(page, "Pause")
  await page.getByText("paused", { exact: true }).waitFor()
  await page.getByRole("button", { name: "Activate" }).click()
  await agree(page, "Activate")
  await page.getByText("active", { exact: true }).waitFor()
  await check(page, "a node")

  await open(page, "Configs and secrets")
  await page.getByRole("button", { name: "Create a config" }).click()
  await page.getByLabel("name", { exact: true }).fill("motd")
  await page.getByLabel("content", { exact: true }).fill("hello")
  await check(page, "the dialog to create a config")
  await agree(page, "Create")
  await page.getByRole("link", { name: "motd" }).click()
  await page.getByLabel("Content of motd").fill("héllo again")
  await page.getByRole("button", { name: "Save" }).click()
  await page.getByRole("button", { name: "Save", disabled: true }).waitFor()
  await check(page, "a config")
  await page.reload()
  await until("the config that was saved", async () => await page.getByLabel("Content of motd").inputValue() === "héllo again")
  await open(page, "Configs and secrets")
  await page.getByRole("button", { name: "Create a secret" }).click()
  await page.getByLabel("name", { exact: true }).fill("db")
  await page.getByLabel("content", { exact: true }).fill("hunter2")
  await agree(page, "Create")
  await page.getByRole("button", { name: "Replace db" }).click()
  await page.getByLabel("content", { exact: true }).fill("hunter3")
  await agree(page, "Replace")
  await page.getByRole("dialog").waitFor({ state: "hidden" })
  await check(page, "Configs and secrets")
  await page.getByRole("button", { name: "Remove db" }).click()
  await agree(page, "Remove")
  await page.getByRole("button", { name: "Remove db" }).waitFor({ state: "hidden" })

  await open(page, "Events")
  await page.getByLabel("Search events").fill("shop deployed")
  await page.getByText("stack shop was deployed").waitFor()
  await check(page, "Events")

  await open(page, "Backup")
  await page.getByRole("button", { name: "Set up" }).click()
  await page.getByLabel("URL").fill("git@git.example:ops/shop.git")
  await page.getByLabel("private key").fill("-----BEGIN")
  await check(page, "the dialog to set up a backup")
  await agree(page, "Save")
  await page.getByRole("dialog").getByText("an SSH URL requires 'host_key'").waitFor()
  await page.getByLabel("URL").fill(repository)
  await agree(page, "Save")
  await page.getByText("up to date").waitFor()
  await check(page, "Backup")
})
