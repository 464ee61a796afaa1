// Shows a node that asks for one a token: node token_page.mjs URL, with TOKEN in the environment
import { browse, check } from "./browse.mjs"

await browse(process.argv[2], async page => {
  const field = page.getByLabel("This node requires an access token")
  await field.waitFor()
  await check(page, "a page that wants a token")
  await field.fill(process.env.TOKEN)
  await page.getByRole("button", { name: "Sign in" }).click()
  await page.getByText("WAL backlog").waitFor()
  await field.waitFor({ state: "detached" })
  if (page.url().includes("token")) throw new Error("a token has no place in a URL")
  const kept = await page.evaluate(() => ({ tab: Object.values(sessionStorage), lasting: Object.keys(localStorage) }))
  if (!kept.tab.includes(process.env.TOKEN)) throw new Error("the token is not in sessionStorage")
  if (kept.lasting.length > 0) throw new Error(`localStorage outlives the tab, and has ${kept.lasting}`)
  if ((await page.context().cookies()).length > 0) throw new Error("a cookie would reach every port of this host")
})
