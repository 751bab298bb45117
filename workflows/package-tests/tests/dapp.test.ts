// The example dapp in Chromium, with MetaMask's contracts and a network of real processes. `SCREENSHOTS=DIRECTORY` saves what it shows.
import { readFileSync } from "node:fs";
import * as actions from "@ditto/workflow/actions";
import {
  type Address,
  type Hex,
  getAddress,
  isAddress,
  keccak256,
  parseEther,
  parseEventLogs,
  slice,
  toHex,
  zeroAddress,
} from "viem";
import { entryPoint07Abi } from "viem/account-abstraction";
import { afterAll, beforeAll, expect, inject, test } from "vitest";
import { Refusal, parseAmount, parseRecipient } from "../dapp/input";
import { DESKTOP, PHONE, launch, newTab, serveDapp } from "./support/screens";
import { root } from "./support/commands";
import { connect } from "./support/devnet";
import { at, deployMetaMask, metaMask } from "./support/metamask";

const devnet = await connect();
const { network } = devnet;
const bank = await devnet.wallet("dapp");
const browser = await launch();
const demo = JSON.parse(readFileSync(`${root}/abi/DemoToken.json`, "utf8"));
const tokens: Record<string, Address> = {};
const balanceOf = (token: string, holder: Address) =>
  bank.readContract({ address: token as Address, abi: demo.abi, functionName: "balanceOf", args: [holder] });
const day = (seconds: number) => new Date(seconds * 1000).toLocaleDateString("en-GB", { dateStyle: "medium" });

beforeAll(async () => {
  await deployMetaMask(bank);
  for (const symbol of ["USDC", "DAI"]) {
    const hash = await bank.deployContract({
      abi: demo.abi,
      bytecode: demo.bytecode.object ?? demo.bytecode,
      args: [symbol, symbol],
    });
    tokens[symbol] = getAddress((await bank.waitForTransactionReceipt({ hash })).contractAddress as Address);
  }
});
afterAll(() => browser.close());

/** A user with MetaMask and 2,000 of each token, who has opened the dapp. */
async function newUser(name: string, device: typeof DESKTOP) {
  const key = await devnet.wallet(`dapp ${name}`);
  const owner = key.account.address;
  const wallet = await metaMask(key);
  async function mint(token: Address, to: Address, amount: string) {
    await key.waitForTransactionReceipt({
      hash: await key.writeContract({
        address: token,
        abi: demo.abi,
        functionName: "mint",
        args: [to, parseEther(amount)],
      }),
    });
  }
  for (const token of Object.values(tokens)) await mint(token, owner, "2000");
  const tab = await newTab(browser, device, wallet);
  await serveDapp(tab.page, { "network.json": network, "tokens.json": { [network.chainId]: tokens } });
  const to = getAddress(slice(keccak256(toHex(`landlord ${owner}`)), 12));
  async function enter(amount: string, token: string, period: string, recipient = to) {
    await tab.page.locator("main:not([inert])").waitFor();
    await tab.page.getByLabel("Amount", { exact: true }).fill(amount);
    await tab.page.getByLabel("Token").selectOption({ label: token });
    await tab.page.getByLabel("Recipient").fill(recipient);
    await tab.page.getByLabel("Repeat").selectOption({ label: period });
    await tab.press("Continue");
  }
  const { account } = await actions.prepareAccount(key, { network, owner });
  return {
    ...tab,
    key,
    owner,
    account,
    to,
    wallet,
    mint,
    enter,
    listed: () => actions.listWorkflows(bank, { network, account }),
  };
}

test("amounts and recipients are read as people type them", () => {
  expect(["9,99", "9.99", " 1200 ", ",5", "0,125", "1.2340", "7."].map((text) => parseAmount(text, 3))).toEqual([
    9990n,
    9990n,
    1_200_000n,
    500n,
    125n,
    1234n,
    7000n,
  ]);
  for (const text of ["", ".", "0", "-1", "1e3", "1,200", "1.200", "1,200.50", "0.0001"])
    expect(() => parseAmount(text, 3), text).toThrow(Refusal);
  const address = "0xd8dA6BF26964aF9D7eEd9e03E53415D37aA96045";
  expect(parseRecipient(` ${address.toLowerCase()}\n`, [], [])).toBe(address);
  for (const text of ["ann.eth", zeroAddress, address.replace("45", "54")])
    expect(() => parseRecipient(text, [], []), text).toThrow(Refusal);
  const shipped: Record<string, Record<string, string>> = JSON.parse(readFileSync("dapp/tokens.json", "utf8"));
  expect(
    Object.values(shipped)
      .flatMap(Object.values)
      .filter((token) => !isAddress(token)),
  ).toEqual([]);
});

test.concurrent("on a phone, a user starts two payments to one recipient, tops up and closes the account", async ({
  expect,
}) => {
  const { page, press, shows, look, enter, mint, listed, owner, account, to, wallet } = await newUser("phone", PHONE);
  await look("start");
  await enter("1200", "DAI", "Monthly");
  await shows("dialog", "three days late");
  expect(await page.locator("dialog p:visible").count()).toBe(4);
  await look("review");
  expect(wallet.confirmations).toEqual([]);
  await press("Start paying");
  await shows("article", "1,200 DAI every month");
  expect(wallet.confirmations).toEqual(["wallet_requestExecutionPermissions", "wallet_sendCalls"]);
  expect(await bank.getCode({ address: owner })).toContain(at.EIP7702StatelessDeleGatorImpl.slice(2).toLowerCase());

  await enter("9,99", "USDC", "Weekly");
  await shows("dialog", "besides up to 1,200 DAI every 30 days");
  const summary = await look("second");
  expect(summary).toContain(`You pay 9.99 USDC to ${to} every week`);
  expect(await page.locator("dialog p:visible").count()).toBe(4);
  await press("Start paying");
  await shows("article", "Paid 9.99 USDC");
  expect([await balanceOf(tokens.USDC, to), await balanceOf(tokens.USDC, owner)]).toEqual([
    parseEther("9.99"),
    parseEther("1990.01"),
  ]);
  const quoted = Number(summary.match(/about (\S+) ETH for each payment/)?.[1]);
  const charged = 0.01 - Number(await balanceOf(network.entryPoint, account)) / 1e18;
  const [rent, weekly] = await listed();
  const { logs } = await bank.getTransactionReceipt({ hash: weekly.history[0].transaction as Hex });
  const batch = parseEventLogs({ abi: entryPoint07Abi, eventName: "UserOperationEvent", logs });
  const compared = `quoted ${quoted}, charged ${charged} in a batch of ${batch.length}`;
  expect(quoted / charged, compared).toBeGreaterThan(0.7);
  // The quote is for a lone run. One that shares a batch with another test's run costs less.
  if (batch.length === 1) expect(quoted / charged, compared).toBeLessThan(1.3);
  const payments = [{ token: tokens.USDC, to, amount: parseEther("9.99"), text: "9.99 USDC" }];
  expect([rent, weekly]).toMatchObject([
    { failing: false, history: [] },
    { payments, history: [{ outcome: "succeeded", payments }] },
  ]);
  expect(Math.round((Number(weekly.next) - weekly.history[0].at) / 86_400)).toBe(7);
  expect(await look("payments")).toContain(`Next payment\n${day(Number(weekly.next))}`);

  await press("Top up");
  await page.getByLabel("Amount in ETH").fill("0,5");
  await press("Deposit");
  await shows("#account", /0\.5\d* ETH/);
  await mint(tokens.DAI, account, "93");
  await press("Close account");
  await shows("dialog", "Your wallet gets back 93 DAI and your deposit");
  await look("closing");
  await press("Close and refund");
  await shows("dialog", "Your account is closed");
  expect(await page.locator("dialog .notice").count()).toBe(0);
  await press("Done");
  await shows("#payments", "You have no payments.");
  expect([await balanceOf(tokens.DAI, owner), await balanceOf(network.entryPoint, account)]).toEqual([
    parseEther("2093"),
    0n,
  ]);
  await page.close();
});

test.concurrent("on a desktop, mistakes get plain answers, and the owner's page shows and closes the account", async ({
  expect,
}) => {
  const { page, press, shows, look, enter, mint, owner, account, to, wallet } = await newUser("desktop", DESKTOP);
  await enter("9.99", "USDC", "Daily", tokens.USDC);
  await shows("[role=alert]", "the address of a token");
  const { request } = wallet;
  wallet.request = (call) =>
    call.method === "wallet_requestExecutionPermissions"
      ? Promise.reject({ code: -32601, details: "no such method" })
      : request(call);
  await enter("9.99", "USDC", "Daily");
  await press("Start paying");
  await shows("[role=alert]", "This wallet cannot set spending limits");
  await look("refused");
  wallet.request = request;
  await enter("2500", "USDC", "Weekly");
  await shows("dialog .notice", "Your wallet has too little");
  expect(await page.locator("dialog p:visible").count()).toBe(5);
  await press("Back");
  expect(wallet.confirmations).toEqual([]);
  for (const amount of ["40", "9.99"]) {
    await enter(amount, "USDC", "Weekly");
    await shows("dialog", `You pay ${amount} USDC`);
    await press("Start paying");
    await shows("article", `${amount} USDC every week`);
  }
  await expect.poll(() => balanceOf(tokens.USDC, to), { timeout: 100_000, interval: 500 }).toBe(parseEther("49.99"));
  await press("Pause");
  await shows("article", "Paused");
  await press("Cancel");
  await press("Cancel payment");
  await shows("summary", "Ended payments");
  await look("payments");
  const openGrants = async () =>
    (await actions.prepareRevoke(bank, { network, account })).grants?.map(({ allowance }) => allowance);
  expect(await openGrants()).toEqual([parseEther("40")]);

  await mint(tokens.USDC, account, "93");
  await page.goto(`${inject("devnet").operator}/account/${account}`);
  expect(await look("owner")).toMatch(/93 USDC.*Pays 40 USDC/s);
  await page.locator("article:visible a").click();
  await shows("section", "Take funds from your wallet");
  expect(await look("workflow")).not.toContain("Needs attention");
  await page.goBack();
  await press("Close account");
  await shows("#notice", "93 USDC");
  await look("owner-closing");
  await press("Yes, close");
  await shows("#notice", "The account is closed");
  expect([
    await balanceOf(tokens.USDC, owner),
    await balanceOf(network.entryPoint, account),
    await openGrants(),
  ]).toEqual([parseEther("2043.01"), 0n, []]);
  await page.close();
});

test.concurrent("a grant whose payment is not set up is ended, also after a reload", async ({ expect }) => {
  const { page, press, shows, look, enter, key, account, wallet } = await newUser("hesitant", PHONE);
  const { request } = wallet;
  const contexts: Hex[] = [];
  let declines = false;
  wallet.request = async (call) => {
    if (declines && call.method === "wallet_sendCalls") throw { code: 4001, details: "declined" };
    const answer = await request(call);
    if (call.method === "wallet_requestExecutionPermissions") contexts.push(answer[0].context);
    return answer;
  };
  // Another wallet's plan lists the grants that are still open.
  const open = async () =>
    (await actions.prepareEndGrants(bank, { network, account, contexts })).grants?.map(({ allowance }) => allowance);
  async function abandon(amount: string) {
    declines = true;
    await enter(amount, "USDC", "Daily");
    await press("Start paying");
    await shows("[role=alert]", "You declined");
    declines = false;
    await shows("#abandoned", `up to ${amount} USDC every day`);
    expect(await open()).toContain(parseEther(amount));
  }

  await abandon("999");
  await look("abandoned");
  await press("End unused limits");
  await page.locator("#abandoned:empty").waitFor({ state: "attached" });
  expect(await open()).toEqual([]);

  await abandon("998");
  await page.reload();
  await enter("9,99", "USDC", "Monthly");
  await shows("dialog", "also ends your unused limit of up to 998 USDC");
  await press("Start paying");
  await shows("article", "9.99 USDC every month");
  expect(await open()).toEqual([parseEther("9.99")]);

  await abandon("997");
  await press("Close account");
  await press("Close and refund");
  await press("Done");
  expect(await open()).toEqual([]);

  await key.setBalance({ address: key.account.address, value: parseEther("0.005") });
  await enter("5", "USDC", "Daily");
  await shows("[role=alert]", "your wallet has 0.005 ETH");
  expect(contexts).toHaveLength(4);
  await page.close();
});

test.concurrent("a wallet that limits its batches closes the account in several steps", async ({ expect }) => {
  const { page, press, shows, enter, account, wallet } = await newUser("limited", DESKTOP);
  await enter("5", "USDC", "Weekly");
  await press("Start paying");
  await shows("article", "Paid 5 USDC");
  const { request } = wallet;
  let refusals = 0;
  wallet.request = async (call) => {
    if (call.method !== "wallet_sendCalls" || Object(call.params?.[0]).calls.length === 1) return request(call);
    refusals++;
    throw { code: 5740, details: "too many calls" };
  };
  await press("Close account");
  await press("Close and refund");
  await press("Done");
  const { transactions, grants } = await actions.prepareClose(bank, { network, account });
  expect([refusals, transactions, grants]).toEqual([1, [], []]);
  await page.close();
});

test.concurrent("both overviews warn before a first payment that the wallet or the deposit does not cover", async ({
  expect,
}) => {
  const { page, press, shows, look, enter, mint, key, owner, account, wallet } = await newUser("short", DESKTOP);
  await page.getByLabel("Starting").fill(new Date(Date.now() + 5 * 86_400_000).toISOString().slice(0, 10));
  await enter("2500", "USDC", "Monthly");
  await press("Start paying");
  await shows("article", /Needs funds.*Your wallet has too little/);
  const plan = await actions.prepareWithdraw(key, { network, account, to: owner, amount: "0.0094 ether" });
  await actions.sendPlan(key, { network, plan });
  await shows("article", "Your deposit does not cover");
  await look("short");

  const owners = await newTab(browser, DESKTOP, wallet);
  await owners.page.goto(`${inject("devnet").operator}/account/${account}`);
  expect(await owners.look("owner-short")).toMatch(
    /too little ether.*the wallet has only 2,000 USDC.*The wallet holds 2,000 USDC/s,
  );
  expect(await owners.page.locator("article mark.good").count()).toBe(0);
  await owners.page.close();

  await mint(tokens.USDC, owner, "500");
  await actions.topUp(key, { network, account, amount: "0.01 ether" });
  await shows("article .badge", "Active");
  // The newest block is now an hour old.
  await page.clock.setSystemTime(Date.now() + 3_600_000);
  await shows("article", /Status unknown.*cannot be checked/);
  await look("unknown");
  await page.close();
});
