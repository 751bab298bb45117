// Chromium with a scripted wallet. `SCREENSHOTS=DIRECTORY` saves what it shows.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { getBytes, keccak256, toQuantity } from "ethers";
import { chromium } from "playwright-core";
import { chainId, eventually, provider, site } from "./chain.mjs";

export const DESKTOP = { viewport: { width: 1280, height: 800 } };
export const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true, colorScheme: "dark" };

const names = ["chromium", "chromium-browser", "google-chrome"];
const executablePath = process.env.PATH.split(":")
  .flatMap((dir) => names.map((name) => `${dir}/${name}`))
  .find(existsSync);
assert.ok(executablePath, "Chromium is missing: run scripts/setup.sh browser");
export const browser = await chromium.launch({ executablePath, args: ["--disable-gpu", "--disable-quic"] });

/** Signs a transaction, and has another with its nonce and `wallet.replaces` mined instead. Returns the first one's hash. */
async function replace(wallet, transaction) {
  const first = await wallet.key.populateTransaction(transaction);
  const hash = keccak256(await wallet.key.signTransaction(first));
  wallet.replaced = { hash, nonce: toQuantity(first.nonce) };
  await wallet.key.sendTransaction({ ...first, maxFeePerGas: first.maxFeePerGas * 2n, ...wallet.replaces });
  return hash;
}

async function answer(wallet, { method, params }) {
  switch (method) {
    case "eth_requestAccounts":
      return [wallet.key.address.toLowerCase()];
    case "eth_chainId":
      return toQuantity(wallet.chain);
    case "wallet_switchEthereumChain":
      wallet.chain = Number(params[0].chainId);
      return null;
    case "personal_sign":
      return wallet.key.signMessage(getBytes(params[0]));
    case "eth_sendTransaction":
      assert.equal(wallet.chain, chainId);
      if (wallet.confirms <= 0) return { code: 4001 };
      wallet.confirms--;
      if (wallet.replaces) return replace(wallet, params[0]);
      return (await wallet.key.sendTransaction({ ...params[0], gasLimit: params[0].gas })).hash;
    case "eth_getTransactionByHash":
      return params[0] === wallet.replaced?.hash ? wallet.replaced : provider.send(method, params);
    default:
      return provider.send(method, params);
  }
}

/** Runs in the page. Phones' wallets set `window.ethereum`, and extensions announce themselves. */
function inject(isMobile) {
  const request = (call) => window.scripted(call).then((result) => (result?.code ? Promise.reject(result) : result));
  const detail = { info: { name: "Scripted" }, provider: { request } };
  if (isMobile) window.ethereum = { request };
  else
    addEventListener("eip6963:requestProvider", () =>
      dispatchEvent(new CustomEvent("eip6963:announceProvider", { detail })),
    );
}

/** Opens the start page. With a key, the browser has a wallet, which begins on another chain, and declines after `confirms` transactions. */
export async function visit(device, key) {
  const [page, wallet, errors] = [await browser.newPage(device), { key, chain: 1, confirms: Infinity }, []];
  page.setDefaultTimeout(120_000);
  page.on("pageerror", (error) => errors.push(error));
  if (key) {
    await page.exposeFunction("scripted", async (call) => {
      // What the page says while the wallet asks for a confirmation.
      if (call.method === "eth_sendTransaction") wallet.prompt = await page.locator("#notice").innerText();
      return answer(wallet, call);
    });
    await page.addInitScript(inject, device.isMobile);
  }
  await page.goto(site);
  return {
    page,
    wallet,
    async press(name) {
      await page.waitForLoadState();
      await page.getByRole("button", { name, exact: true }).click();
    },
    /** Waits for a text. On a slow machine, the page may ask for a reload first. */
    shows: (selector, hasText) =>
      eventually(hasText, async () => {
        const wanted = page.locator(selector, { hasText });
        const later = page.getByText(/Too many visitors|reload the page to continue/);
        await wanted.or(later).first().waitFor();
        if ((await later.count()) === 0) return true;
        await page.reload();
      }),
    /** Checks the page's layout and safety, and returns its text. */
    async look(name) {
      const { width } = device.viewport;
      await page.waitForLoadState();
      if (process.env.SCREENSHOTS)
        await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${width}.png`, fullPage: true });
      assert.ok((await page.evaluate(() => document.documentElement.scrollWidth)) <= width, "it scrolls sideways");
      assert.deepEqual([errors, await page.locator("img").count()], [[], 0]);
      return page.locator("main").innerText();
    },
  };
}
