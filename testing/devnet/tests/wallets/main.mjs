// Existing wallets on a running network, from the command line and from the web page. It writes into the current directory.
//
//   node main.mjs BINARIES NETWORK_FILE RPC_URL PAGE_URL
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { after, describe, it } from "node:test";
import { ZeroAddress, id, parseEther, toBeHex } from "ethers";
import { DESKTOP, PHONE, browser, visit } from "./browser.mjs";
import {
  ENTRY_POINT,
  chainId,
  dollars,
  eventually,
  fixture,
  fund,
  mint,
  newKey,
  provider,
  read,
  send,
  site,
  token,
} from "./chain.mjs";
import { adapter, newKernel, newNexus, newSafe } from "./makers.mjs";
import { keystore, newProject } from "./project.mjs";

async function delegate(key, address, transaction = { to: key.address }) {
  const authorizationList = [await key.authorize({ address, nonce: (await key.getNonce()) + 1 })];
  await send({ ...transaction, type: 4, gasLimit: 1_000_000, authorizationList }, key);
}

async function signFile({ transactions }, key) {
  for (const one of transactions)
    await (one.authorizationList ? delegate(key, one.authorizationList[0].address, one) : send(one, key));
}

async function paid(project, amount) {
  const expected = (await dollars(project.payee)) + amount;
  await mint(project.account, amount);
  await eventually(`${project.account} pays ${amount}`, async () => (await dollars(project.payee)) === expected);
}

/** Presses a button with each of the owners that must agree. */
async function agree(tab, owners, ...buttons) {
  for (const owner of owners) {
    tab.wallet.key = owner;
    for (const button of buttons) await tab.press(button);
    if (owner === owners.at(-1)) return;
    await tab.shows("#notice", "1 more of the Safe's owners");
    assert.match(tab.wallet.prompt, /requires 2 approvals for this, and has 0 from other owners.*only adds yours/);
    await tab.press("Close");
  }
}

/** A workflow's life. `sign` runs a command, and has the wallet carry it out. Returns the open page. */
async function life(project, sign, device, owners) {
  await fund(project.account);
  await sign("publish");
  await paid(project, 1.5);
  project.pays(2);
  await sign("publish");
  await paid(project, 2);
  const { workflow, executed, executed_earlier } = await project.status();
  assert.deepEqual([executed, executed_earlier], [1, 1]);
  const is = async (state) => assert.equal((await project.status(workflow)).state, state);
  await sign(`pause ${workflow}`);
  await is("paused");

  const tab = await visit(device, owners[0]);
  await tab.press("Use my browser wallet");
  await tab.shows("h2", project.account);
  await agree(tab, owners, "Resume");
  await tab.shows("mark", "active");
  assert.match(tab.wallet.prompt, /missed during the pause, it is made now, and so is its payment/);
  assert.equal(/has 1 from other owners.*executes it/.test(tab.wallet.prompt), owners.length > 1, tab.wallet.prompt);
  await agree(tab, owners, "Pause");
  await tab.shows("mark", "paused");
  await tab.look(`paused-${workflow}`);
  await is("paused");
  await sign("revoke");
  await is("revoked");
  return tab;
}

const deposit = (account) => read(ENTRY_POINT, "balanceOf(address) view returns (uint256)", account);

/** Tops up an account on its page, and closes it there. */
async function topUpAndClose(tab, account, owners) {
  const before = await deposit(account);
  await tab.press("Top up");
  await tab.page.getByLabel("Amount in ether").fill("0,25");
  await Promise.all([tab.page.waitForEvent("load"), tab.press("Deposit")]);
  assert.equal(await deposit(account), before + parseEther("0.25"));
  await agree(tab, owners, "Close account", "Yes, close");
  await tab.shows("#notice", "The account is closed");
  assert.equal(await deposit(account), 0n);
  await tab.page.close();
}

/** A new owner's DittoAccount, without workflows. */
async function newAccount(name) {
  const owner = await newKey();
  const project = await newProject(name, owner.address);
  const { account } = JSON.parse(await project.run(`account new --json ${await keystore(owner)}`));
  return { owner, account };
}

/** Opens the page of an owner, and waits until it shows the account. */
async function openAccount(device, owner, account) {
  const tab = await visit(device, owner);
  await tab.press("Use my browser wallet");
  await tab.shows("h2", account);
  return tab;
}

/** The first plain wallet deploys the delegate of all, and a second deployment at the same time would revert. */
function prepare(project, key) {
  return navigator.locks.request("prepare", () => project.run(`account prepare ${key}`));
}

async function lifeWithKey(project, owner, device) {
  const key = await keystore(owner);
  await project.refuses(`publish ${key}`, /workflow account prepare/);
  await project.refuses(
    `account prepare ${await keystore(await newKey())}`,
    /only its own key|does not accept this key/,
  );
  await prepare(project, key);
  assert.match(await project.run(`account prepare ${key}`), /prepared already/);
  const tab = await life(project, (line) => project.run(`${line} ${key}`), device, [owner]);
  await mint(project.account, 3);
  const pays = `account send --token ${token} --to ${project.payee} --amount 1 ${key}`;
  await project.run(pays);
  assert.match(await project.run(pays), /made the same payment/);
  assert.equal(await dollars(project.payee), 4.5);
  await topUpAndClose(tab, project.account, [owner]);
  await project.run(`account top-up --amount 7gwei ${key}`);
  assert.equal(await deposit(project.account), 7_000_000_000n);
  await project.run(`account close ${key}`);
  assert.equal(await deposit(project.account), 0n);
  assert.equal(await dollars(project.account), 2, "a wallet keeps its funds");
}

/** An operation without calls works, and is no execution. Returns the workflow's number. */
async function discards(project, publish) {
  const { account } = project;
  const signature = "Transfer(address indexed from, address indexed to, uint256 value)";
  project.write(
    '"discard"',
    `event = { signature = "${signature}", contractAddress = "${token}", chainId = ${chainId}, filter = { to = "${account}" } }`,
  );
  await publish();
  const { workflow } = await project.status();
  await mint(account, 1);
  await eventually("the discard", async () =>
    /"executed"/.test(await (await fetch(`${site}/workflows/${workflow}/runs`)).text()),
  );
  const { executed, runs } = await project.status(`${workflow} --operator ${site}`);
  assert.deepEqual([executed, runs.filter((run) => run.state === "executed")], [0, []]);
  assert.match(JSON.stringify(runs), /only discarded events/);
  return workflow;
}

describe("existing wallets", { concurrency: true }, () => {
  after(() => browser.close());

  it("a plain wallet delegates, and keeps its signatures and NFTs", async () => {
    const owner = await newKey();
    const project = await newProject("plain", owner.address);
    await lifeWithKey(project, owner, PHONE);
    const valid = "isValidSignature(bytes32,bytes) view returns (bytes4)";
    const signedBy = (key) => read(owner.address, valid, id("permit"), key.signingKey.sign(id("permit")).serialized);
    assert.deepEqual([await signedBy(owner), await signedBy(await newKey())], ["0x1626ba7e", "0xffffffff"]);
    const receives = "onERC721Received(address,address,uint256,bytes) returns (bytes4)";
    assert.equal(await read(owner.address, receives, token, token, 1, "0x"), "0x150b7a02");

    const key = await keystore(owner);
    project.write("[]", 'cron = "17 9 1 1 *"');
    await project.run(`publish ${key}`);
    await delegate(owner, await fixture("AccountOnV8"));
    assert.match((await project.status()).hindrances[0], /no longer delegates/);
    await project.run(`revoke ${key}`);
    assert.equal((await project.status()).state, "revoked");
    await project.refuses("account prepare --dry-run", /EntryPoint v0\.8.*--replace/);
    await signFile(await project.file("account prepare --replace --unsigned"), owner);
    assert.match(await project.run("account prepare --dry-run"), /prepared already/);
    await delegate(owner, ZeroAddress);
    await provider.send("anvil_setStorageAt", [owner.address, "0x5", toBeHex(1, 32)]);
    await project.refuses("account prepare --dry-run", /an earlier delegate left data/);
  });

  it("a Kernel works with its owner's key", async () => {
    const owner = await newKey();
    await lifeWithKey(await newProject("kernel", await newKernel(owner)), owner, DESKTOP);
  });

  it("a Kernel is prepared from a file, and discards events", async () => {
    const owner = await newKey();
    const project = await newProject("kernel-events", await newKernel(owner));
    await signFile(await project.file("account prepare --unsigned"), owner);
    await discards(project, async () => signFile(await project.file("publish --min-deposit 1ether --unsigned"), owner));
  });

  it("a Nexus works with its owner's key", async () => {
    const owner = await newKey();
    await lifeWithKey(await newProject("nexus", await newNexus(owner)), owner, PHONE);
  });

  it("a Safe works from files, while another key pays for the code", async () => {
    const safe = await newSafe();
    const [project, payer] = [await newProject("safe", safe.address), await newKey()];
    const payerKey = await keystore(payer, "--payer-key");
    async function sign(line) {
      // Runs have spent only a little of the first deposit, so the lower amount adds nothing.
      const least = (await deposit(safe.address)) === 0n ? "1ether" : "0.5ether";
      const command = line.replace("publish", `publish --min-deposit ${least} ${payerKey}`);
      return safe.execute(await project.file(`${command} --safe-file`));
    }
    await project.refuses(`account prepare --adapter ${token} --dry-run`, /--adapter: there is no Safe7579/);
    await project.refuses(`account prepare --adapter ${adapter} ${await keystore(safe.signers[0])}`, /--safe-file/);
    await sign(`account prepare --adapter ${adapter}`);
    assert.match(await project.run("account prepare --safe-file out.json"), /prepared already/);
    assert.ok(!existsSync("safe/out.json"), "an outdated file stays");
    const tab = await life(project, sign, DESKTOP, safe.signers.slice(1));
    assert.equal(await payer.getNonce(), 4, "one deposit, one policy and two versions of the code");
    const { transactions } = await project.file("withdraw --unsigned");
    await safe.execute({ chainId: String(chainId), meta: { createdFromSafeAddress: safe.address }, transactions });
    assert.equal((await project.status()).deposit_wei, "0");
    await topUpAndClose(tab, safe.address, safe.signers.slice(1));

    await sign("publish");
    const reopened = (await project.status()).workflow;
    const closing = await project.file("account close --safe-file");
    await sign("withdraw --amount 1gwei");
    await safe.execute(closing);
    assert.equal(
      (await project.status(reopened)).state,
      "cancelled",
      "a deposit that has shrunk must not prevent the stop",
    );
    await sign("account close");
    assert.equal(await deposit(safe.address), 0n);
  });

  it("a Safe that stays as it is owns an account, whose discards are no executions", async () => {
    const safe = await newSafe(token);
    const own = await newProject("unchanged", safe.address);
    await own.refuses(`account prepare --adapter ${adapter} --dry-run`, /custom fallback handler.*account new --owner/);
    await safe.execute(await own.file(`account new --owner ${safe.address} --safe-file`));
    const { account } = JSON.parse(await own.run(`account new --owner ${safe.address} --dry-run --json`));
    const project = await newProject("discards", account);
    await fund(safe.address);
    const workflow = await discards(project, async () =>
      safe.execute(await project.file("publish --min-deposit 1ether --safe-file")),
    );

    const tab = await visit(PHONE, safe.signers[0]);
    await tab.press("Use my browser wallet");
    await tab.shows("h2", account);
    await agree(tab, safe.signers.slice(0, 2), "Revoke all", "Yes, revoke");
    await tab.shows("h1", "No workflow is running");
    assert.equal((await project.status(workflow)).state, "revoked");
  });

  it("an account on another EntryPoint is refused with the reason and the alternative", async () => {
    for (const [name, reason] of [
      ["DefaultAccount", "v0.9.*no operations from contracts"],
      ["AccountOnV8", "v0.8.*its own EntryPoint"],
    ]) {
      const project = await newProject(name.toLowerCase(), await fixture(name));
      await project.refuses(
        "publish --dry-run",
        new RegExp(`uses EntryPoint ${reason}.*account new --owner ${project.account}`),
      );
    }
  });

  it("the page says what a declined second step of closing has left", async () => {
    const owner = await newKey();
    const [project, key] = [await newProject("declined", owner.address), await keystore(owner)];
    await prepare(project, key);
    await project.run(`publish ${key}`);
    await project.run(`account top-up --amount 7gwei ${key}`);
    const tab = await openAccount(PHONE, owner, owner.address);
    tab.wallet.confirms = 1;
    await tab.press("Close account");
    await tab.shows("#notice", "up to 3 transactions");
    await tab.press("Yes, close");
    await tab.shows("#notice", /You declined.*1 transaction was executed.*have ended, but the funds are not returned/);
    await tab.press("Close");
    await tab.shows("h1", "No workflow is running");
    tab.wallet.confirms = Infinity;
    await topUpAndClose(tab, owner.address, [owner]);
  });

  it("a top-up refuses an ambiguous amount, and follows a transaction that the wallet replaces", async () => {
    const { owner, account } = await newAccount("replaced");
    const before = await deposit(account);
    const tab = await openAccount(DESKTOP, owner, account);
    const enter = async (amount) => {
      await tab.page.getByLabel("Amount in ether").fill(amount);
      await tab.page.keyboard.press("Enter");
    };
    await tab.press("Top up");
    await enter("1,000");
    await tab.shows("#notice", "1,000 can be read in two ways");
    tab.wallet.replaces = { to: owner.address, data: "0x", value: 0 };
    await enter("0.1 ether");
    await tab.shows("#notice", "Your wallet cancelled transaction");
    assert.equal(await deposit(account), before);

    tab.wallet.replaces = {};
    await tab.press("Top up");
    await Promise.all([tab.page.waitForEvent("load"), enter("0.1 ether")]);
    assert.equal(await deposit(account), before + parseEther("0.1"));
    await tab.shows(".balances", "0.1 ether");
    await tab.page.close();
  });

  it("closing mentions tokens that no workflow names, and returns one that the owner adds", async () => {
    const { owner, account } = await newAccount("stray");
    await mint(account, 777);
    const tab = await openAccount(PHONE, owner, account);
    await tab.press("Close account");
    await tab.shows("#notice", "A token that no workflow names stays in the account");
    await tab.press("Add a token");
    await tab.page.getByLabel("Token's address").fill(owner.address);
    await tab.press("Add");
    await tab.shows("#notice", "is no ERC-20 token");
    await tab.page.getByLabel("Token's address").fill(token);
    await tab.press("Add");
    await tab.shows("#notice", "gets 777 USD");
    await tab.press("Yes, close");
    await tab.shows("#notice", "The account is closed");
    assert.deepEqual([await dollars(account), await dollars(owner.address)], [0, 777]);
    await tab.page.close();
  });

  it("the page explains a wrong address or number", async () => {
    for (const [path, reason] of [
      ["account/0x12", /40 hexadecimal digits/],
      ["workflow/x", /is a number/],
      ["?q=%23999999", /This workflow does not exist/],
    ]) {
      const response = await eventually(path, async () => {
        const answer = await fetch(`${site}/${path}`);
        return answer.status !== 503 && answer;
      });
      assert.equal(response.status, 404);
      assert.match(await response.text(), reason);
    }
  });

  it("the page shows an owner what is wrong, allowed and moved", async () => {
    const owner = await newKey();
    const key = await keystore(owner);
    const { account } = JSON.parse(await (await newProject("owner", owner.address)).run(`account new --json ${key}`));
    const project = await newProject("payroll", account);
    await fund(account);
    project.pays(2.25, `{ to: "${project.payee}", value: 10n ** 16n }`);
    await project.run(`publish ${key}`);
    const { workflow } = await project.status();
    await eventually("a day's budget that lasts three more minutes", () => (Date.now() / 1000 + 180) % 86_400 > 210);
    await mint(account, 100);
    await eventually("the budget's end", async () =>
      /BudgetExceeded/.test(await (await fetch(`${site}/workflows/${workflow}/runs`)).text()),
    );

    const tabs = [await visit(PHONE), await visit(DESKTOP, await newKey())];
    for (const tab of tabs) {
      await tab.look("start");
      await tab.page.getByRole("textbox").fill(` ${owner.address.toLowerCase()} `);
      await tab.press("Show");
      await tab.shows("h2", account);
      assert.match(
        await tab.look("owner"),
        /^0 of 1 workflows are running\s+\w+\s+Needs attention\s+payroll.*Today's budget does not cover.*95\.5 USD/s,
      );
      assert.match(
        await tab.page.locator("article").innerText(),
        /Runs a script while the balance of .* is above 0 USD. It can .*send USD to .*Last time it paid 0\.01 ether and 2\.25 USD to 0x\w{4}…\w{4}\./s,
      );
      await tab.page.locator(".problems a").click();
      await tab.shows("h2", "What it may do");
      const plain = await tab.look("plain");
      assert.match(plain, /Send USD to \S+\s+At most 5 USD a day, with 4\.5 USD used today/);
      assert.doesNotMatch(plain, /\b0x\w{8}\b|amount:|wei\b|[a-z]_[a-z]/);
      for (const folded of await tab.page.locator("summary").all()) await folded.click();
      const parts = [
        "Needs attention.*budget of 5 USD a day is used up",
        `What it moved.*-${await dollars(project.payee)} USD.*succeeded -0.01 ether, -2.25 USD`,
        "Its exact calls.*amount: 2.25 USD",
        `Its exact limits.*to is ${project.payee}.*at most 5 USD a day; 4.5 USD used.*<img src=x>`,
      ];
      assert.match(await tab.look("workflow"), new RegExp(parts.join(".*"), "s"));
      await tab.press("Pause");
      await tab.shows("#notice", tab.wallet.key ? "is no owner of" : "has no wallet");
      await tab.look("notice");
    }
    const tab = tabs[1];
    Object.assign(tab.wallet, { key: owner, confirms: 0 });
    await tab.press("Pause");
    await tab.shows("#notice", "You declined in the wallet. Nothing was sent.");
    tab.wallet.confirms = Infinity;
    await tab.press("Revoke");
    await tab.shows("#notice", `Revoke payroll #${workflow}?`);
    await tab.page.keyboard.press("Escape");
    await agree(tab, [owner], "Revoke", "Keep", "Revoke", "Yes, revoke");
    await tab.shows("mark", "revoked");
    assert.match(await tab.look("revoked"), /What it may do\s+Nothing/);
    const body = JSON.stringify({ action: "resume", account, workflow, from: owner.address });
    const late = await fetch(`${site}/action`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body,
    });
    assert.deepEqual(await late.json(), { step: "done" }, "an outdated page must not reopen the session");
    await topUpAndClose(tab, account, [owner]);
    assert.equal(await dollars(owner.address), 95.5);
  });
});
