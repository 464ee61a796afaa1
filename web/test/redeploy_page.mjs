// Presses Deploy on the page of the stack `shop`: node redeploy_page.mjs URL
// The stack has the variables TAG=1 and NAME=app, and its image is ${NAME}:${TAG}.
import assert from "node:assert/strict"
import { browse, check, open, until } from "./browse.mjs"

const [url] = process.argv.slice(2)
const target = `${url}/v1/stacks/shop`

await browse(url, async page => {
  const stored = async () => (await page.request.get(target)).json()
  const deploy = async () => {
    const [response] = await Promise.all([
      page.waitForResponse(one => one.request().method() === "PUT"),
      page.getByRole("button", { name: "Deploy", exact: true }).click(),
    ])
    assert.equal(response.status(), 200, await response.text())
    await page.getByRole("status").getByText("Deployed", { exact: true }).waitFor()
    return stored()
  }
  const before = await stored()
  await open(page, "Stacks")
  await page.getByRole("link", { name: "shop", exact: true }).click()
  assert.equal((await deploy()).version, before.version)
  await check(page, "a stack with variables")

  await page.getByLabel("Variables, one").fill("TAG=2")
  const edited = await deploy()
  assert.equal(edited.services[0].image, "app:2")
  assert.deepEqual(edited.variables, before.variables)

  // The open form must not undo another client's deploy.
  const compose = `${before.compose}# changed elsewhere\n`
  await page.request.put(target, { data: { compose, variables: { TAG: "3" }, keep_inputs: true } })
  await until("the changed file", async () => await page.getByLabel("Compose file of shop").inputValue() === compose)
  assert.equal((await deploy()).services[0].image, "app:3")
})
