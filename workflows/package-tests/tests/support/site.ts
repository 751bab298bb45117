// Builds a page with Vite, and opens it in Chromium.
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { directory, exec, root } from "./commands";

export async function buildSite(script: string) {
  const dir = directory({ "index.html": '<script type="module" src="./main.js"></script>', "main.js": script });
  await exec(dir, resolve("node_modules/.bin/vite"), "build", "--logLevel=error");
  const executablePath = `${process.env.PATH}`
    .split(":")
    .flatMap((dir) => ["chromium", "chromium-browser", "google-chrome"].map((name) => `${dir}/${name}`))
    .find(existsSync);
  const browser = await createRequire(`${root}/`)("playwright-core").chromium.launch({
    executablePath,
    args: ["--disable-gpu"],
  });

  /** A new visitor's page, which has `post`, and the gzipped size of each file that it downloads. */
  async function visit(post: (body: string) => Promise<string>, headers = {}) {
    const page = await browser.newPage();
    const downloads = new Map<string, number>();
    await page.route("**/*", (route) => {
      const path = new URL(route.request().url()).pathname;
      const body = readFileSync(`${dir}/dist${path}`);
      downloads.set(path, gzipSync(body).length);
      return route.fulfill({ body, headers, contentType: path.endsWith(".js") ? "text/javascript" : "text/html" });
    });
    await page.exposeFunction("post", post);
    await page.goto("http://localhost/index.html");
    return { page, downloads };
  }
  return { visit, close: () => browser.close() };
}
