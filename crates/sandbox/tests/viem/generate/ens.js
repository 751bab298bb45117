// Records how @adraffy/ens-normalize, in the version that viem uses, normalises a set of names:
// ../../../src/engine/ens/vectors.json. `npm ci && node ens.js`.
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

const source = process.argv[2] ?? fileURLToPath(import.meta.resolve("@adraffy/ens-normalize"));
const inner = "init(); export const tables = { MAPPED, IGNORED, CM, NSM, GROUPS, WHOLE_MAP, UNIQUE_PH, VALID, EMOJI_LIST, SHIFTED_RANK, DECOMP, RECOMP };";
const { tables, ens_normalize } = await import(`data:text/javascript;base64,${Buffer.from(`${readFileSync(source, "utf8")}\n${inner}`).toString("base64")}`);

const { GROUPS } = tables;

// ------------------------------------------------------------------ vectors
// The same ones every time.
let seed = 15;
const below = (most) => (seed = (seed * 48271) % 2147483647) % most;
const pick = (list) => list[below(list.length)];
const text = (chars) => String.fromCodePoint(...chars);
const scripts = GROUPS.map((group) => [...group.P]).filter((chars) => chars.length > 0);
const [mapped, ignored, marks] = [tables.MAPPED.keys(), tables.IGNORED, tables.NSM].map((chars) => [...chars]);
const composed = [...tables.DECOMP.keys()];
const word = (script) => Array.from({ length: 1 + below(5) }, () => pick(script));
const kinds = [
  () => text(word(pick(scripts))),
  () => text([...word(scripts[0]), ...word(pick(scripts))]),
  () => text(word(pick(scripts)).flatMap((char) => [char, pick(marks)])),
  () => text([...word(pick(scripts)), pick(mapped), pick(ignored)]),
  () => text([pick(composed), pick(marks), pick(marks)]),
  () => text([...pick(tables.EMOJI_LIST), ...word(pick(scripts))]),
  () => text(pick(tables.EMOJI_LIST).filter((char) => char !== 0xfe0f || below(2))),
  () => text([...word(pick(scripts)), pick([0x2019, 0x2044, 0x30fb]), ...(below(3) ? word(pick(scripts)) : [])]),
];
const names = new Set([
  "Bücher.eth", "RaFFY🚴‍♂️.eTh", "ni‍ck.eth", "1️⃣.eth", "🇩🇪.eth", "ξ.eth", "ѕсоре.eth", "а.eth", "한글.eth", "ﬁ.eth", "x̂̂.eth", "_ä.eth", "ä_.eth", "ä..eth",
  "👨‍👩‍👧.eth", "🏴󠁧󠁢󠁥󠁮󠁧󠁿", "İ.eth", "ａｂｃ.eth", "١٢٣", "日本語。eth", "ä--b", "💩💩", "ß", "o’clock", "’o", "a・・b",
]);
const wanted = Number(process.argv[3] ?? 800);
while (names.size < wanted) names.add(pick(kinds)());
const answers = [...names].map((name) => {
  try {
    return [name, ens_normalize(name)];
  } catch {
    return [name, null];
  }
});
writeFileSync(new URL("../../../src/engine/ens/vectors.json", import.meta.url), `[\n${answers.map((one) => ` ${JSON.stringify(one)}`).join(",\n")}\n]\n`);
console.log(`${answers.filter(([, answer]) => answer !== null).length} of ${answers.length} names are good`);
