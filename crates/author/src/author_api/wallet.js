/// <reference lib="dom" />
/// <reference lib="dom.iterable" />
// Connects the page's buttons to a browser wallet (EIP-1193, EIP-6963). The route /action says what to ask it.

/** @typedef {{ request(call: { method: string, params?: unknown[] }): Promise<any> }} Wallet */
/** @typedef {{ chainId: string, from: string, to: string, data: string, value?: string }} Transaction */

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
/** The current button's last request to the operator, and how many of its transactions were executed. */
let progress = { request: {}, executed: 0 };

/** The visitor has left a dialog, which ends the action without a message. */
class Cancelled extends Error {}

addEventListener("eip6963:announceProvider", (event) => {
  const { info, provider } = /** @type {CustomEvent} */ (event).detail;
  wallets.set(info.name, provider);
});
dispatchEvent(new Event("eip6963:requestProvider"));

/**
 * Shows a message, and resolves with the chosen answer. Escape chooses the last one.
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
    (notice.querySelector("input") ?? choices.at(-1))?.focus();
  });
}

/**
 * Asks for a text until `accept` takes it. Resolves with its result, or with `undefined` after "Back".
 * @template T
 * @param {{ question: string, field: Record<string, string>, answer: string }} dialog
 * @param {(typed: string) => T | Promise<T>} accept
 * @returns {Promise<T | undefined>}
 */
async function askFor({ question, field, answer }, accept) {
  const input = Object.assign(document.createElement("input"), field);
  const problem = Object.assign(document.createElement("p"), { className: "bad" });
  input.addEventListener("keydown", (event) => {
    if (event.key !== "Enter") return;
    // Otherwise the key would also press the next dialog's button.
    event.preventDefault();
    notice.querySelector("button")?.click();
  });
  while ((await say([question, input, problem], answer, "Back")) === answer) {
    try {
      return await accept(input.value.trim());
    } catch (error) {
      problem.textContent = Object(error).message;
    }
  }
  return undefined;
}

async function connect() {
  const names = [...wallets.keys()];
  const name = names.length > 1 ? await say("Which wallet?", ...names, "Back") : names[0];
  if (name === "Back") throw new Cancelled();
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
  progress.request = request;
  const response = await fetch("/action", { method: "POST", headers, body: JSON.stringify(request) }).catch((cause) => {
    throw new Error("The operator cannot be reached.", { cause });
  });
  const step = await response.json().catch(() => ({ reason: `The operator answered ${response.status}. Try again.` }));
  if (step.reason) throw new Error(step.reason);
  return step;
}

/**
 * Asks until there is an answer, or else resolves with `null`. A failed request says nothing about a transaction that is sent.
 * @param {number} times
 * @param {() => Promise<any>} ask
 */
async function poll(times, ask) {
  for (let left = times; left > 0; left--) {
    const answer = await ask().catch(() => null);
    if (answer) return answer;
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
  return null;
}

/** @param {number} number */
const hex = (number) => `0x${number.toString(16)}`;

/**
 * The mined transaction with this sender and nonce, if it is in a block after `after`, up to `head`.
 * @param {Wallet} wallet
 * @param {{ from: string, nonce: number, after: number, head: number }} wanted
 * @returns {Promise<{ hash: string, to: string | null, input: string, value: string } | undefined>}
 */
async function findMined(wallet, { from, nonce, after, head }) {
  const count = Number(await wallet.request({ method: "eth_getTransactionCount", params: [from, hex(head)] }));
  if (count <= nonce) return undefined;
  for (let number = head; number > after; number--) {
    const block = await wallet.request({ method: "eth_getBlockByNumber", params: [hex(number), true] });
    for (const mined of block.transactions) {
      if (mined.from.toLowerCase() === from.toLowerCase() && Number(mined.nonce) === nonce) return mined;
    }
  }
  return undefined;
}

/**
 * Sends a transaction, and waits for its receipt. A wallet that speeds it up sends the same call under another hash.
 * @param {Wallet} wallet
 * @param {Transaction} transaction
 */
async function execute(wallet, transaction) {
  const { from, to, data, value = "0x0" } = transaction;
  let after = Number(await wallet.request({ method: "eth_blockNumber" }));
  const likelyNonce = await wallet.request({ method: "eth_getTransactionCount", params: [from, "pending"] });
  let hash = await wallet.request({ method: "eth_sendTransaction", params: [transaction] });
  say("Waiting for the transaction…");
  /** @type {string | undefined} */
  let nonce;
  const outcome = await poll(RECEIPT_POLLS, async () => {
    const receipt = await wallet.request({ method: "eth_getTransactionReceipt", params: [hash] });
    if (receipt) return Number(receipt.status) === 1 ? "executed" : "failed";
    nonce ??= (await wallet.request({ method: "eth_getTransactionByHash", params: [hash] }))?.nonce;
    const head = Number(await wallet.request({ method: "eth_blockNumber" }));
    const mined = await findMined(wallet, { from, nonce: Number(nonce ?? likelyNonce), after, head });
    after = head;
    if (!mined) return null;
    const isSame =
      mined.to?.toLowerCase() === to.toLowerCase() && mined.input === data && BigInt(mined.value) === BigInt(value);
    if (isSame) hash = mined.hash;
    // Another call with a nonce that is only likely may be unrelated.
    return isSame || nonce === undefined ? null : "replaced";
  });
  if (outcome === "failed") throw new Error(`Transaction ${hash} failed, and changed nothing.`);
  if (outcome === "replaced") throw new Error(`Your wallet cancelled transaction ${hash}, or replaced it by another.`);
  if (!outcome)
    throw new Error(`Transaction ${hash} was sent, and may still execute. Check your wallet before you repeat it.`);
}

/**
 * @param {Wallet} wallet
 * @param {Transaction} transaction
 * @param {string} effect
 */
async function send(wallet, transaction, effect) {
  const { chainId } = transaction;
  const isOnChain = async () => Number(await wallet.request({ method: "eth_chainId" })) === Number(chainId);
  if (!(await isOnChain())) {
    await wallet.request({ method: "wallet_switchEthereumChain", params: [{ chainId }] }).catch(() => null);
    if (!(await isOnChain())) throw new Error(`Switch your wallet to chain ${Number(chainId)}.`);
  }
  const which = progress.executed === 0 ? "the transaction" : `transaction ${progress.executed + 1}`;
  say(`Confirm ${which} in your wallet. ${effect}`);
  await execute(wallet, transaction);
  progress.executed++;
}

/**
 * Tells a Safe's owner whether others have approved the same transaction.
 * @param {{ given: number, required: number }} approvals
 */
function describeApprovals({ given, required }) {
  const own = given + 1 < required ? "only adds yours" : "executes it";
  return `The Safe requires ${required} approvals for this, and has ${given} from other owners. Your transaction ${own}.`;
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
    const prompt = step.approvals ? `${effect} ${describeApprovals(step.approvals)}` : effect;
    for (const transaction of transactions) await send(wallet, transaction, prompt);
    step = await poll(STATE_POLLS, async () => {
      const now = await nextStep(request);
      const isOutdated =
        JSON.stringify(now) === before ||
        transactions.some((sent) => JSON.stringify(sent) === JSON.stringify(now.transaction));
      return !isOutdated && now;
    });
    if (!step) throw new Error("The operator does not show the result yet. Reload this page later.");
  }
  if (step.step === "done") return true;
  say(
    [
      `You have approved, but that step is not executed yet: ${step.missing} more of the Safe's owners must press this button.`,
      `The Safe's app does not show your approval, so send them this page: ${location.href}`,
    ],
    "Close",
  );
  return false;
}

/**
 * An amount of ether, with a decimal point.
 * @param {string} typed
 */
function parseEther(typed) {
  const amount = typed.replace(/\s*(ether|eth)$/i, "");
  if (/^[1-9]\d{0,2}[.,]\d{3}$/.test(amount)) {
    const small = amount.endsWith("0") ? amount.slice(0, -1) : `${amount}0`;
    throw new Error(`${amount} can be read in two ways. Enter ${amount.replace(/[.,]/, "")} or ${small}.`);
  }
  const ether = amount.replace(",", ".").replace(/^\./, "0.");
  if (!/^\d{1,9}(\.\d{1,18})?$/.test(ether) || Number(ether) === 0)
    throw new Error("Enter an amount above 0, such as 0.01 or 0,01.");
  return ether;
}

/** @param {string | undefined} account */
async function topUp(account) {
  const field = { value: "0.01", inputMode: "decimal", ariaLabel: "Amount in ether" };
  const question = `How much ether do you deposit for the network fees of ${account}? Only that account can withdraw it.`;
  const ether = await askFor({ question, field, answer: "Deposit" }, parseEther);
  if (!ether) return;
  const { wallet, from } = await connect();
  const request = { action: "top_up", account, from };
  const { transaction } = await nextStep({ ...request, amount: `${ether} ether` });
  await send(wallet, transaction, `It deposits ${ether} ether.`);
  // A request makes the operator drop its cached pages of the account.
  await nextStep(request);
  location.reload();
}

/** @param {string | undefined} account */
async function closeAccount(account) {
  const { wallet, from } = await connect();
  const request = { action: "close", account, from, tokens: /** @type {string[]} */ ([]) };
  const preview = (tokens = request.tokens) => nextStep({ ...request, tokens, preview: true });
  /** @param {string} token */
  async function withToken(token) {
    if (!/^0x[\da-f]{40}$/i.test(token)) throw new Error("Enter 0x and 40 hexadecimal digits.");
    const plan = await preview([...request.tokens, token]);
    request.tokens.push(token);
    return plan;
  }
  say("Looking for the account's funds…");
  let plan = await preview();
  while (plan.effects.length > 0 || plan.returns_tokens) {
    const answers = ["Yes, close", ...(plan.returns_tokens ? ["Add a token"] : []), "Keep"];
    const answer = await say(["Close this account?", ...plan.effects, ...plan.remains], ...answers);
    if (answer === "Keep") return;
    if (answer === "Yes, close") break;
    const dialog = {
      question: "Which other token does it hold?",
      field: { ariaLabel: "Token's address" },
      answer: "Add",
    };
    plan = (await askFor(dialog, withToken)) ?? plan;
  }
  if (plan.effects.length > 0 && !(await complete(wallet, request, "It is a step of closing the account."))) return;
  await say(["The account is closed.", ...(await preview()).remains], "Done");
  location.reload();
}

/** @param {HTMLButtonElement} button */
async function act(button) {
  const { action, account, workflow } = button.dataset;
  if (action === "top_up") return topUp(account);
  if (action === "close") return closeAccount(account);
  const name = button.closest("article, main")?.querySelector(".name")?.textContent;
  const what = workflow ? name : `all workflows of ${account}`;
  const question = `Revoke ${what}? Only setting it up again undoes this. Token allowances and your wallet's spending limits stay until you end them in the wallet.`;
  if (action === "revoke" && (await say(question, "Yes, revoke", "Keep")) === "Keep") return;
  const { wallet, from } = await connect();
  if (!action) return location.assign(`/account/${encodeURIComponent(from)}`);
  const request = { action, account, workflow: workflow && Number(workflow), from };
  const effect =
    action === "resume"
      ? "If a run was missed during the pause, it is made now, and so is its payment."
      : `It ${action}s ${what}, moves no funds, and costs only the network fee.`;
  if (await complete(wallet, request, effect)) location.reload();
}

/**
 * Says why an action has ended early, and what it had done by then.
 * @param {Error & { code?: number }} error
 */
async function report(error) {
  if (error instanceof Cancelled) return;
  const { request, executed } = progress;
  const isDeclined = error.code === USER_REJECTED;
  const reason = isDeclined ? "You declined in the wallet." : error.message;
  if (executed === 0) {
    say(isDeclined ? `${reason} Nothing was sent.` : reason, "Close");
    return;
  }
  const done = `Before that, ${executed === 1 ? "1 transaction was" : `${executed} transactions were`} executed.`;
  say([reason, done]);
  const now = await nextStep({ ...request, preview: true }).catch(() => null);
  const state = now ? (now.unfinished ?? []) : "This page is out of date.";
  await say([reason, done, state].flat(), "Close");
  if (now) location.reload();
}

addEventListener("keydown", (event) => {
  if (event.key === "Escape") [...notice.querySelectorAll("button")].at(-1)?.click();
});

for (const button of buttons) {
  button.addEventListener("click", async () => {
    for (const one of buttons) one.disabled = true;
    progress = { request: {}, executed: 0 };
    await act(button).catch(report);
    for (const one of buttons) one.disabled = false;
  });
}
