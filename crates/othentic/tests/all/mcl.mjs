// The reference for mcl.rs: keys, points and signatures from mcl, which Othentic's node uses. Answers each line of JSON with one.
import { createInterface } from "node:readline";
import { expand_message_xmd } from "@noble/curves/abstract/hash-to-curve.js";
import { bn254 } from "@noble/curves/bn254.js";
import { sha256 } from "@noble/hashes/sha2.js";
import mcl from "mcl-wasm";

await mcl.init(mcl.BN_SNARK1);
const { x, y } = bn254.G2.Point.BASE.toAffine();
const generator = new mcl.G2();
generator.setStr(`1 ${x.c0} ${x.c1} ${y.c0} ${y.c1}`);

/** @param {mcl.G1 | mcl.G2} point */
function words(point) {
  point.normalize();
  const [, ...coordinates] = point.getStr(16).split(" ");
  return coordinates.map((digits) => `0x${digits}`);
}

/** @param {Uint8Array} bytes */
function map(bytes) {
  const element = new mcl.Fp();
  element.setBigEndianMod(bytes);
  return element.mapToG1();
}

for await (const line of createInterface({ input: process.stdin })) {
  /** @type {{ texts: string[], domain: number[], message: number[] }} */
  const { texts, domain, message } = JSON.parse(line);
  const bytes = expand_message_xmd(Uint8Array.from(message), Uint8Array.from(domain), 96, sha256);
  const point = mcl.add(map(bytes.slice(0, 48)), map(bytes.slice(48)));
  const secrets = texts.map((text) => mcl.hashToFr(text));
  const signatures = secrets.map((secret) => mcl.mul(point, secret));
  const answer = {
    point: words(point),
    keys: secrets.map((secret) => words(mcl.mul(generator, secret))),
    signatures: signatures.map(words),
    sum: words(signatures.reduce((sum, signature) => mcl.add(sum, signature))),
  };
  console.log(JSON.stringify(answer));
}
