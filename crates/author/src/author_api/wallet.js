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
 * @param {string} text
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
    notice.replaceChildren(Object.assign(document.createElement("p"), { textContent: text }), ...choices);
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
 */
async function send(wallet, transaction) {
  const { chainId } = transaction;
  const isOnChain = async () => Number(await wallet.request({ method: "eth_chainId" })) === Number(chainId);
  if (!(await isOnChain())) {
    await wallet.request({ method: "wallet_switchEthereumChain", params: [{ chainId }] }).catch(() => null);
    if (!(await isOnChain())) throw new Error(`Switch your wallet to chain ${Number(chainId)}. Nothing was sent.`);
  }
  say("Confirm the transaction in your wallet. It moves no funds, and costs only gas.");
  const hash = await wallet.request({ method: "eth_sendTransaction", params: [transaction] });
  say(`Waiting for transaction ${hash}`);
  const receipt = await poll(RECEIPT_POLLS, () => wallet.request({ method: "eth_getTransactionReceipt", params: [hash] }));
  if (Number(receipt.status) !== 1) throw new Error(`Transaction ${hash} failed, so nothing has changed.`);
}

/** @param {DOMStringMap} data */
async function act({ action, account, workflow }) {
  const what = workflow ? `workflow ${workflow}` : `all workflows of ${account}`;
  const question = `Revoke ${what}? Only publishing again undoes this. Token allowances stay.`;
  if (action === "revoke" && (await say(question, "Yes, revoke", "Keep")) === "Keep") return;
  const { wallet, from } = await connect();
  if (!action) return location.assign(`/account/${encodeURIComponent(from)}`);

  const request = { action, account, workflow: workflow && Number(workflow), from };
  let step = await nextStep(request);
  if (step.step === "sign") {
    say("Sign the account's operation in your wallet. A transaction then submits it.");
    const signature = await wallet.request({ method: "personal_sign", params: [step.hash, from] });
    step = await nextStep({ ...request, signature });
  }
  if (step.step === "send") {
    await send(wallet, step.transaction);
    step = await poll(STATE_POLLS, async () => {
      const now = await nextStep(request);
      return ["done", "approved"].includes(now.step) && now;
    });
  }
  if (step.step === "done") return location.reload();
  say(`You have approved, but nothing has changed yet: ${step.missing} more of the Safe's owners must press this button.`, "Close");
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
