// Calls one action of the npm package: node action.mjs PACKAGE URL OWNER PARAMETERS ACTION

import { pathToFileURL } from "node:url";
import { createWalletClient, getAddress, http } from "viem";

const [directory, url, owner = "", parameters = "", action = ""] = process.argv.slice(2);
const actions = await import(pathToFileURL(`${directory}/actions/index.js`).href);
const client = createWalletClient({ account: getAddress(owner), transport: http(url) });
console.log(await actions[action](client, JSON.parse(parameters)));
