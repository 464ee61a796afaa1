// A page in Debian's Chromium, for the scripts beside this one. What it may not do, it is caught at.
import { readFileSync } from "node:fs"
import { createRequire } from "node:module"
import { fileURLToPath } from "node:url"
import { chromium } from "playwright-core"

const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8")
const CHROMIUM = fileURLToPath(new URL("../../tests/base/support/chromium.py", import.meta.url))
const NARROWEST = { width: 380, height: 800 }
const USUAL = { width: 1200, height: 800 }
const PATIENCE_MS = 90_000 // On a machine that is busy with other tests.

/** Until `look()` answers true: what is there is looked at again and again, never once after a while. */
export async function until(what, look) {
  for (const end = Date.now() + PATIENCE_MS; !await look();) {
    if (Date.now() > end) throw new Error(`waited ${PATIENCE_MS} ms in vain for ${what}`)
    await new Promise(resolve => setTimeout(resolve, 50))
  }
}

/** `work(page)` on the page at `url`. Fails if the page has errors, or asks anybody but its node for anything. */
export async function browse(url, work) {
  const browser = await chromium.launch({ executablePath: CHROMIUM, args: ["--no-sandbox", "--disable-gpu"] })
  try {
    const page = await browser.newPage({ viewport: USUAL, ignoreHTTPSErrors: true })
    page.setDefaultTimeout(PATIENCE_MS)
    const faults = []
    page.on("pageerror", error => faults.push(error.message))
    page.on("console", message => message.text().includes("Content Security Policy") && faults.push(message.text()))
    page.on("request", request => {
      if (!/^data:/.test(request.url()) && new URL(request.url()).host !== new URL(url).host) faults.push(`asks ${request.url()}`)
    })
    await page.goto(url)
    await work(page)
    if (faults.length > 0) throw new Error(faults.join("\n"))
  } finally {
    await browser.close()
  }
}

/** What is wrong with the page as it is now, for people who cannot see it, or have a narrow screen. */
export async function check(page, name) {
  await page.evaluate(axe)
  const { violations } = await page.evaluate(() => globalThis.axe.run())
  const serious = violations.filter(one => one.impact === "serious" || one.impact === "critical")
  if (serious.length > 0) {
    throw new Error(`${name}: ${serious.map(one => `${one.help}: ${one.nodes.map(node => node.html).join(", ")}`).join("\n")}`)
  }
  await page.setViewportSize(NARROWEST)
  const fits = width => innerWidth === width && document.documentElement.scrollWidth <= innerWidth
  await until(`${name} to fit into ${NARROWEST.width} px`, () => page.evaluate(fits, NARROWEST.width))
  await page.setViewportSize(USUAL)
}

/** From the bar at the top, as people go. */
export async function open(page, title) {
  await page.getByRole("navigation", { name: "Pages" }).getByRole("link", { name: title, exact: true }).click()
  await page.getByRole("heading", { level: 1, name: title }).waitFor()
}

export const button = (scope, name) => scope.getByRole("button", { name, exact: true })
export const link = (scope, name) => scope.getByRole("link", { name, exact: true })
export const agree = (page, name) => button(page.getByRole("dialog"), name).click()

export function rows(page, caption, ...texts) {
  const all = page.getByRole("table", { name: caption }).locator("tbody tr")
  return texts.reduce((found, hasText) => found.filter({ hasText }), all)
}

/** Checks the page. If SCREENSHOTS names a directory, it receives pictures of the page. */
export async function inspect(page, name) {
  await check(page, name)
  if (!process.env.SCREENSHOTS) return
  const save = variant => page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}${variant}.png`, fullPage: true })
  const size = page.viewportSize()
  await save("")
  await page.emulateMedia({ colorScheme: "dark" })
  await page.setViewportSize({ width: 380, height: 800 })
  await save("-narrow")
  await page.emulateMedia({ colorScheme: "light" })
  await page.setViewportSize(size)
}
