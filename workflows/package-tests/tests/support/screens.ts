// Chromium with a wallet, for the example dapp and the owner's page.
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { extname } from "node:path";
import { expect } from "vitest";
import { exec, root } from "./commands";

export const DESKTOP = { viewport: { width: 1024, height: 720 } };
export const PHONE = { viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true };

const SITE = "http://127.0.0.1/";
const TYPES = { ".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".json": "application/json" };
/** Selectors, call data, raw amounts and manifest keys. */
const TECHNICAL = /\b0x[0-9a-f]{8}\b|0x[0-9a-f]{65}|(?<![\w.])\d{7,}\b|\bg?wei\b|[a-z]_[a-z]|`/;

export function launch() {
  const paths = `${process.env.PATH}`
    .split(":")
    .flatMap((dir) => ["chromium", "chromium-browser", "google-chrome"].map((name) => `${dir}/${name}`));
  return createRequire(`${root}/`)("playwright-core").chromium.launch({
    executablePath: paths.find(existsSync),
    args: ["--disable-gpu"],
  });
}

let built: Promise<string> | undefined;

/** Builds the dapp as its manual says, and opens it with these JSON files. */
export async function serveDapp(page, settings: Record<string, object>) {
  built ??= exec(
    ".",
    "node_modules/.bin/esbuild",
    "dapp/main.ts",
    "--bundle",
    "--splitting",
    "--format=esm",
    "--tsconfig-raw={}",
    "--outdir=dapp",
  );
  await built;
  await page.route(`${SITE}**`, (route) => {
    const name = new URL(route.request().url()).pathname.slice(1) || "index.html";
    if (name in settings) return route.fulfill({ json: settings[name] });
    return route.fulfill(
      existsSync(`dapp/${name}`)
        ? { body: readFileSync(`dapp/${name}`), contentType: TYPES[extname(name)] }
        : { status: 404 },
    );
  });
  await page.goto(SITE);
  await page.locator("[name=token] option").first().waitFor({ state: "attached" });
}

export async function newTab(browser, device: typeof DESKTOP, wallet) {
  const page = await browser.newPage(device);
  page.setDefaultTimeout(100_000);
  await page.exposeFunction("ask", async (request) => {
    // The user has not connected this site before.
    if (request.method === "eth_accounts") return { result: [] };
    return wallet.request(request).then(
      (result) => ({ result }),
      ({ code, details, data }) => ({ error: { code, message: details, data } }),
    );
  });
  await page.addInitScript(
    "window.ethereum = { request: (request) => ask(request).then(({ result, error }) => error ? Promise.reject(error) : result) }",
  );
  return {
    page,
    press: (name: string) => page.getByRole("button", { name, exact: true }).first().click(),
    /** Waits for a text, and fails as soon as the dapp shows another error. */
    async shows(selector: string, hasText: string | RegExp) {
      const wanted = page.locator(`${selector}:visible`, { hasText });
      await wanted.or(page.locator("[role=alert]:not(:empty)")).first().waitFor();
      expect(await wanted.count(), await page.locator("body").textContent()).toBeGreaterThan(0);
    },
    /** Checks that the page fits and is plain, and returns its visible text. */
    async look(name: string): Promise<string> {
      const { width } = device.viewport;
      if (process.env.SCREENSHOTS)
        await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${width}.png`, fullPage: true });
      expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(width);
      const text = await page.locator("body").innerText();
      expect(text).not.toMatch(TECHNICAL);
      return text;
    },
  };
}
