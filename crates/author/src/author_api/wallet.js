/// <reference lib="dom" />
/// <reference lib="dom.iterable" />
// Connects the page's buttons to a browser wallet (EIP-1193, EIP-6963). The route /action says what to ask it.

/** @typedef {{ request(call: { method: string, params?: unknown[] }): Promise<any> }} Wallet */

const POLL_MS = 1_000;
/** Five minutes. A Safe's own app has no receipt until its other owners sign. */
const RECEIPT_POLLS = 300;
/** The operator's endpoint may be some blocks behind the wallet's. */
const STATE_POLLS = 30;
const USER_REJECTED = 4001;

const notice = /** @type {HTMLElement} */ (document.getElementById("notice"));
const buttons = /** @type {NodeListOf<HTMLButtonElement>} */ (document.querySelectorAll("main button"));
/** @type {Map<string, Wallet>} */
const wallets = new Map();

addEventListener("eip6963:announceProvider", (event) => {
  const { info, provider } = /** @type {CustomEvent} */ (event).detail;
  wallets.set(info.name, provider);
});
dispatchEvent(new Event("eip6963:requestProvider"));

/**
 * Shows a message, and resolves with the chosen answer.
 * @param {string | (string | Node)[]} text
 * @param {string[]} answers
 * @returns {Promise<string>}
 */
function say(text, ...answers) {
  return new Promise((resolve) => {
    const choices = answers.map((answer) => {
      const onclick = () => {
        notice.replaceChildren();
        resolve(answer);
      };
      return Object.assign(document.createElement("button"), { textContent: answer, onclick });
    });
    const parts = [text]
      .flat()
      .map((part) =>
        typeof part === "string" ? Object.assign(document.createElement("p"), { textContent: part }) : part,
      );
    notice.replaceChildren(...parts, ...choices);
    choices.at(-1)?.focus();
  });
}

async function connect() {
  const names = [...wallets.keys()];
  const name = names.length > 1 ? await say("Which wallet?", ...names) : names[0];
  const wallet = wallets.get(name) ?? /** @type {{ ethereum?: Wallet }} */ (globalThis).ethereum;
  if (!wallet) throw new Error("This browser has no wallet. On a phone, open this page in your wallet app's browser.");
  say("Connect your wallet.");
  const [from] = await wallet.request({ method: "eth_requestAccounts" });
  if (!from) throw new Error("The wallet shared no address. Unlock it, and try again.");
  return { wallet, from };
}

/** @param {object} request */
async function nextStep(request) {
  const headers = { "content-type": "application/json" };
  const response = await fetch("/action", { method: "POST", headers, body: JSON.stringify(request) });
  const step = await response.json().catch(() => ({ reason: `The operator answered ${response.status}. Try again.` }));
  if (step.reason) throw new Error(step.reason);
  return step;
}

/**
 * Asks until there is an answer. A failed request says nothing about a transaction that is sent.
 * @param {number} times
 * @param {() => Promise<any>} ask
 */
async function poll(times, ask) {
  for (let left = times; left > 0; left--) {
    const answer = await ask().catch(() => null);
    if (answer) return answer;
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  throw new Error("The transaction was sent, but has had no effect so far. Check your wallet, then reload this page.");
}

/**
 * @param {Wallet} wallet
 * @param {{ chainId: string }} transaction
 * @param {string} effect
 */
async function send(wallet, transaction, effect) {
  const { chainId } = transaction;
  const isOnChain = async () => Number(await wallet.request({ method: "eth_chainId" })) === Number(chainId);
  if (!(await isOnChain())) {
    await wallet.request({ method: "wallet_switchEthereumChain", params: [{ chainId }] }).catch(() => null);
    if (!(await isOnChain())) throw new Error(`Switch your wallet to chain ${Number(chainId)}. Nothing was sent.`);
  }
  say(`Confirm the transaction in your wallet. ${effect}`);
  const hash = await wallet.request({ method: "eth_sendTransaction", params: [transaction] });
  say("Waiting for the transaction…");
  const receipt = await poll(RECEIPT_POLLS, () =>
    wallet.request({ method: "eth_getTransactionReceipt", params: [hash] }),
  );
  if (Number(receipt.status) !== 1) throw new Error(`Transaction ${hash} failed, and changed nothing.`);
}

/**
 * Has the wallet carry out each step. Resolves with false if other owners of a Safe must approve too.
 * @param {Wallet} wallet
 * @param {{ from: string }} request
 * @param {string} effect
 */
async function complete(wallet, request, effect) {
  let step = await nextStep(request);
  while (step.step === "sign" || step.step === "send") {
    const before = JSON.stringify(step);
    if (step.step === "sign") {
      say("Sign the account's operation in your wallet. A transaction then submits it.");
      const signature = await wallet.request({ method: "personal_sign", params: [step.hash, request.from] });
      step = await nextStep({ ...request, signature });
      if (step.step !== "send") break;
    }
    const transactions = [step.transaction, ...(step.further ?? [])];
    for (const transaction of transactions) await send(wallet, transaction, effect);
    step = await poll(STATE_POLLS, async () => {
      const now = await nextStep(request);
      const isOutdated =
        JSON.stringify(now) === before ||
        transactions.some((sent) => JSON.stringify(sent) === JSON.stringify(now.transaction));
      return !isOutdated && now;
    });
  }
  if (step.step === "done") return true;
  say(
    `You have approved, but that step is not executed yet: ${step.missing} more of the Safe's owners must press this button.`,
    "Close",
  );
  return false;
}

/** @param {string | undefined} account */
async function topUp(account) {
  const input = Object.assign(document.createElement("input"), {
    value: "0.01",
    inputMode: "decimal",
    ariaLabel: "Amount in ether",
  });
  const question = `How much ether do you deposit for the network fees of ${account}? Only that account can withdraw it.`;
  if ((await say([question, input], "Deposit", "Back")) === "Back") return;
  const ether = input.value.trim().replace(",", ".").replace(/^\./, "0.");
  if (!/^\d{1,9}(\.\d{1,18})?$/.test(ether) || Number(ether) === 0)
    throw new Error("Enter an amount above 0, such as 0.01 or 0,01.");
  const { wallet, from } = await connect();
  const request = { action: "top_up", account, from };
  const { transaction } = await nextStep({ ...request, amount: `${ether} ether` });
  await send(wallet, transaction, `It deposits ${Number(ether)} ether.`);
  // With nothing left to deposit, the operator drops its cached pages.
  await nextStep(request).catch(() => null);
  location.reload();
}

/** @param {string | undefined} account */
async function closeAccount(account) {
  const { wallet, from } = await connect();
  const request = { action: "close", account, from };
  const preview = () => nextStep({ ...request, preview: true });
  say("Looking for the account's funds…");
  const { effects, remains } = await preview();
  if (effects.length > 0) {
    if ((await say(["Close this account?", ...effects, ...remains], "Yes, close", "Keep")) === "Keep") return;
    if (!(await complete(wallet, request, "It is a step of closing the account."))) return;
  }
  await say(["The account is closed.", ...(await preview()).remains], "Done");
  location.reload();
}

/** @param {DOMStringMap} data */
async function act({ action, account, workflow }) {
  if (action === "top_up") return topUp(account);
  if (action === "close") return closeAccount(account);
  const what = workflow ? `workflow ${workflow}` : `all workflows of ${account}`;
  const question = `Revoke ${what}? Only setting it up again undoes this. Token allowances and your wallet's spending limits stay until you end them in the wallet.`;
  if (action === "revoke" && (await say(question, "Yes, revoke", "Keep")) === "Keep") return;
  const { wallet, from } = await connect();
  if (!action) return location.assign(`/account/${encodeURIComponent(from)}`);
  const request = { action, account, workflow: workflow && Number(workflow), from };
  const effect =
    action === "resume"
      ? "If a run was missed during the pause, it is made now, and so is its payment."
      : "It moves no funds, and costs only the network fee.";
  if (await complete(wallet, request, effect)) location.reload();
}

for (const button of buttons) {
  button.addEventListener("click", async () => {
    for (const one of buttons) one.disabled = true;
    await act(button.dataset).catch((error) => {
      say(error.code === USER_REJECTED ? "You declined in the wallet. Nothing was sent." : error.message, "Close");
    });
    for (const one of buttons) one.disabled = false;
  });
}
