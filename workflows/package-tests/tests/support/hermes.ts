// Stands in for Pyth's API, with updates that test keys sign.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { type Hex, concat, encodePacked, keccak256, size, slice, stringToHex, toHex } from "viem";
import { privateKeyToAddress, sign } from "viem/accounts";
import { keyOf } from "./devnet";

const keys = [0, 1, 2, 3, 4].map((index) => keyOf(`pyth ${index}`));
export const signers = keys.map(privateKeyToAddress);

const number = (value: number, size: number) => toHex(value, { size });
const sized = (bytes: Hex) => concat([number(size(bytes), 2), bytes]);
const node = (...parts: Hex[]) => slice(keccak256(concat(parts)), 0, 20);

async function update(id: Hex, price: bigint, time: bigint) {
  const message = encodePacked(
    ["uint8", "bytes32", "int64", "uint64", "int32", "int64", "int64", "int64", "uint64"],
    [0, id, price, 7n, -8, time, time - 1n, price, 7n],
  );
  const sibling = node("0x00");
  const root = node("0x01", ...[node("0x00", message), sibling].sort());
  const body = concat([
    number(26, 10),
    stringToHex("PythnetPythnetPythnetPythnetPyth"),
    number(0, 9),
    stringToHex("AUWV"),
    number(0, 13),
    root,
  ]);
  const signatures = await Promise.all(
    keys.slice(0, 3).map((privateKey) => sign({ hash: keccak256(keccak256(body)), privateKey })),
  );
  const signed = concat([
    "0x010000000003",
    ...signatures.flatMap(({ r, s, yParity = 0 }, index) => [number(index, 1), r, s, number(yParity, 1)]),
    body,
  ]);
  return concat([stringToHex("PNAU"), "0x01000000", sized(signed), "0x01", sized(message), "0x01", sibling]);
}

export async function startHermes(priceAt: (time: number) => bigint) {
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url as string, "http://localhost");
    const time = Number(pathname.split("/").at(-1));
    response.end(
      JSON.stringify({
        binary: { data: [(await update(`0x${searchParams.get("ids[]")}`, priceAt(time), BigInt(time))).slice(2)] },
      }),
    );
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}
