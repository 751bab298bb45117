// Encodes a manifest's triggers.
import { encodeAbiParameters, hexToString, keccak256, size, stringToHex, toEventSelector } from "viem";
import { FieldError, address, bounded, flag, hex, integer, isTable, list, only, show, within } from "../fields.js";
import { Kind, conditionType, eventType, pairType } from "./abi.js";
import { Cron, coincide } from "./cron.js";
import { abiItem, abiValue, alternatives, callData, headWords, indexOf, word } from "./values.js";

/** @import { AbiEvent, AbiFunction, Hex } from "viem" */
/** @import { ConditionTrigger, EventTrigger, Manifest, Trigger } from "./index.js" */
/** @typedef {{ kind: number, data: Hex, feed?: string, every?: number[], crossing?: { rearm_at?: Hex } }} Encoded */

/** Limits of the registry. */
const [MAX_TRIGGERS, MAX_BYTES, MAX_SCHEDULE, MAX_ALTERNATIVES] = [8, 1536, 128, 16];
/** In the order of the registry's numbers. */
const COMPARISONS = ["EQUAL", "GREATER_THAN", "LESS_THAN", "GREATER_THAN_OR_EQUAL", "LESS_THAN_OR_EQUAL", "NOT_EQUAL", "ONE_OF"];
const READINGS = { unsigned: 0, signed: 1, dynamic: 2 };
const NAMED = new Map([
  ["@hourly", "0 * * * *"],
  ["@daily", "0 0 * * *"],
  ["@weekly", "0 0 * * 0"],
  ["@monthly", "0 0 1 * *"],
  ["@yearly", "0 0 1 1 *"],
]);

/** `Intl` also accepts offsets, abbreviations and any case, but operators do not. @param {string} field @param {string} zone */
function checkZone(field, zone) {
  const known = within(field, () => new Intl.DateTimeFormat("en", { timeZone: zone }).resolvedOptions().timeZone);
  const isAlias = known.toLowerCase() !== zone.toLowerCase() && /^(US|[A-Z][a-z]+)([/_]([A-Z][a-z]+|UTC))+$/.test(zone);
  if ((known !== zone && !isAlias) || /^[+-]/.test(zone)) throw new FieldError(field, `write a name of the IANA database exactly, such as "Europe/Berlin", not ${show(zone)}`);
}

/** @param {string} field @param {string} written @returns {Encoded[]} */
function schedules(field, written, zone = "UTC") {
  checkZone(`${field}.time_zone`, zone);
  const text = `${written}`.trim();
  const fields = (NAMED.get(text.toLowerCase()) ?? text).split(/\s+/);
  if (fields.join().includes("@")) throw new FieldError(`${field}.cron`, `write five fields, or one of ${[...NAMED.keys()].join(", ")}`);
  within(`${field}.cron`, () => new Cron(fields.join(" ")));
  const [minute, hour, days, month, weekdays] = fields;
  let pairs = [[days, weekdays]];
  // In crontab(5), both days must match if one begins with `*`. Two schedules express that.
  if (days !== "*" && weekdays !== "*" && (days[0] === "*" || weekdays[0] === "*")) {
    pairs = [[days, "*"], ["*", weekdays]].filter((pair) => !pair.includes("*/1"));
    if (pairs.length === 0) pairs = [["*", "*"]];
  }
  return pairs.map(([day, weekday]) => {
    const schedule = `${minute} ${hour} ${day} ${month} ${weekday}${zone !== "UTC" || /L/i.test(day) ? `@${zone}` : ""}`;
    if (schedule.length > MAX_SCHEDULE) throw new FieldError(`${field}.cron`, `it has more than ${MAX_SCHEDULE} characters`);
    return { kind: Kind.cron, data: stringToHex(schedule) };
  });
}

/** The bytes of a `string` or `bytes`; `undefined` for other types. @param {string} field @param {{ type: string }} parameter @param {unknown} value */
function content(field, { type }, value) {
  return type === "string" ? stringToHex(`${abiValue(field, { type }, value)}`) : type === "bytes" ? hex(field, value) : undefined;
}

/** @param {string} field @param {EventTrigger} trigger @returns {Encoded} */
function event(field, trigger) {
  only(field, trigger, ["signature", "contractAddress", "chainId", "filter"]);
  /** @type {AbiEvent} */
  const item = abiItem(`${field}.signature`, "event", trigger.signature);
  const [indexed, filter] = [item.inputs.filter((input) => input.indexed), trigger.filter ?? {}];
  if (item.anonymous || indexed.length > 3) throw new FieldError(`${field}.signature`, "expected an event that is not anonymous, with at most 3 indexed parameters");
  only(`${field}.filter`, filter, indexed.map(({ name = "" }) => name));
  const topics = indexed.map(({ name = "", ...input }) => {
    const at = `${field}.filter.${name}`;
    const values = Object.hasOwn(filter, name) && filter[name] !== null ? alternatives(at, filter[name]) : [];
    if (values.length > MAX_ALTERNATIVES) throw new FieldError(at, `list at most ${MAX_ALTERNATIVES} values`);
    return values.map((value) => {
      const bytes = content(at, input, value);
      return bytes ? keccak256(bytes) : word(at, input, value);
    });
  });
  while (topics.at(-1)?.length === 0) topics.pop();
  const chain = BigInt(bounded(`${field}.chainId`, trigger.chainId, 1));
  return { kind: Kind.event, data: encodeAbiParameters(eventType, [[chain, address(`${field}.contractAddress`, trigger.contractAddress), toEventSelector(item), topics]]) };
}

/** @param {string} field @param {ConditionTrigger} trigger */
function condition(field, trigger) {
  only(field, trigger, ["target", "abi", "args", "chainId", "result", "onchainCondition"]);
  /** @type {AbiFunction} */
  const item = abiItem(`${field}.abi`, "function", trigger.abi);
  const outputs = item.outputs?.length ? item.outputs : [{ type: "bool" }];
  const isFlag = !trigger.onchainCondition && outputs.findLastIndex(({ type }) => type === "bool") === 0;
  const index = indexOf(`${field}.result`, outputs, trigger.result ?? (outputs.length === 1 || isFlag ? 0 : undefined));
  const [output, at] = [outputs[index], `${field}.onchainCondition`];
  const wanted = trigger.onchainCondition ?? (output.type === "bool" ? { condition: "EQUAL", value: true } : undefined);
  only(at, wanted, ["condition", "value"]);
  const comparison = `${wanted?.condition}`.toUpperCase();
  const possible = COMPARISONS.filter((name) => /^u?int/.test(output.type) || !name.includes("THAN"));
  if (!possible.includes(comparison)) throw new FieldError(`${at}.condition`, `for a ${output.type}, write ${possible.join(", ")}`);
  if (comparison === "ONE_OF" && !Array.isArray(wanted?.value)) throw new FieldError(`${at}.value`, "expected an array");
  const values = comparison === "ONE_OF" ? alternatives(`${at}.value`, wanted?.value) : [wanted?.value];
  const operands = values.map((value) => content(`${at}.value`, output, value) ?? word(`${at}.value`, output, value));
  const reading = output.type.startsWith("int") ? READINGS.signed : ["string", "bytes"].includes(output.type) ? READINGS.dynamic : READINGS.unsigned;
  const [chain, target] = [BigInt(bounded(`${field}.chainId`, trigger.chainId, 1)), address(`${field}.target`, trigger.target)];
  const [call, position] = [callData(`${field}.args`, item, trigger.args), bounded(`${field}.result`, headWords(outputs.slice(0, index)), 0, 255)];
  const data = encodeAbiParameters(conditionType, [[chain, target, call, position, reading, COMPARISONS.indexOf(comparison), operands]]);
  return { data, output, comparison, threshold: values[0] };
}

/** @param {string} field @param {Extract<Trigger, { onchain: unknown }>} trigger @returns {Encoded} */
function conditionWithCrossing(field, { onchain, once_per_crossing, rearm_at }) {
  const { data, output, comparison, threshold } = condition(`${field}.onchain`, onchain);
  const [isCrossing, at] = [flag(`${field}.once_per_crossing`, once_per_crossing), `${field}.rearm_at`];
  if (isCrossing && comparison === "ONE_OF") throw new FieldError(`${field}.once_per_crossing`, "ONE_OF has no crossings: use another comparison");
  if (rearm_at === undefined) return { kind: Kind.condition, data, crossing: isCrossing ? {} : undefined };
  if (!isCrossing || !comparison.includes("THAN")) throw new FieldError(at, "it needs `once_per_crossing`, and GREATER_THAN or LESS_THAN");
  const distance = (integer(at, rearm_at) - integer(at, threshold)) * (comparison.startsWith("LESS") ? 1n : -1n);
  if (distance < (comparison.endsWith("EQUAL") ? 1n : 0n)) throw new FieldError(at, "the condition still holds there: choose a value on the other side of the threshold");
  return { kind: Kind.condition, data, crossing: { rearm_at: word(at, output, rearm_at) } };
}

/** @param {number} kind @param {number} first @param {number} second @returns {Encoded} */
const pair = (kind, first, second) => ({ kind, data: encodeAbiParameters(pairType, [BigInt(first), BigInt(second)]) });

/** @param {string} field @param {Trigger} trigger @returns {Encoded[]} */
function encode(field, trigger) {
  const kinds = [["cron", "time_zone"], ["every", "phase"], ["event"], ["onchain", "once_per_crossing", "rearm_at"], ["feed"]];
  const keys = kinds.find(([kind]) => isTable(trigger) && kind in trigger);
  if (!keys) throw new FieldError(field, `write one of ${kinds.map(([kind]) => kind).join(", ")}`);
  only(field, trigger, keys);
  if ("cron" in trigger) return schedules(field, trigger.cron, trigger.time_zone);
  if ("event" in trigger) return [event(`${field}.event`, trigger.event)];
  if ("onchain" in trigger) return [conditionWithCrossing(field, trigger)];
  if ("feed" in trigger) return [{ ...pair(Kind.interval, 1, 0), feed: `${trigger.feed}` }];
  const period = bounded(`${field}.every`, trigger.every, 1);
  const phase = bounded(`${field}.phase`, trigger.phase ?? 0, 0, period - 1);
  return [{ ...pair(Kind.interval, period, phase), every: [period, phase] }];
}

/** @param {number} a @param {number} b @returns {number} */
const gcd = (a, b) => (b === 0 ? a : gcd(b, a % b));

/** @param {Encoded[]} all */
function canBeDue(all) {
  const crons = all.filter(({ kind }) => kind === Kind.cron).map(({ data }) => new Cron(hexToString(data)));
  const intervals = all.flatMap(({ every }) => (every ? [every] : []));
  return (
    crons.every(({ zone }) => coincide(crons.filter((cron) => cron.zone === zone))) &&
    intervals.every(([a, phaseOfA]) => intervals.every(([b, phaseOfB]) => (phaseOfA - phaseOfB) % gcd(a, b) === 0))
  );
}

/** The registry's triggers, and the options that complete them. @param {Manifest} manifest */
export function triggersOf(manifest) {
  const all = list("triggers", manifest.triggers).flatMap((trigger, index) => encode(`triggers[${index}]`, trigger));
  if (all.length === 0) throw new FieldError("triggers", "there is none, so the workflow would never run");
  const [count, interval] = [bounded("count", manifest.count ?? 0), bounded("interval", manifest.interval ?? 0)];
  if (count || interval) all.push(pair(Kind.limit, count, interval));
  if (all.length > MAX_TRIGGERS || all.some(({ data }) => size(data) > MAX_BYTES)) {
    throw new FieldError("triggers", `the registry takes ${MAX_TRIGGERS} of ${MAX_BYTES} bytes each, including one for \`count\` and \`interval\``);
  }
  if (!canBeDue(all)) throw new FieldError("triggers", "no time matches all schedules, so the workflow would never run: write one schedule with an existing date");
  const crossings = all.flatMap(({ crossing }, trigger) => (crossing ? [{ trigger, ...crossing }] : []));
  if (crossings.length > (all.some(({ kind }) => kind === Kind.event) ? 0 : 1)) throw new FieldError("triggers", "only one can have `once_per_crossing`, and not beside an event");
  return {
    triggers: all.map(({ kind, data }) => ({ kind, data })),
    crossing: crossings.at(0),
    feedTriggers: [...new Set(all.flatMap(({ feed }) => feed ?? []))].sort(),
    hasZone: all.some(({ kind, data }) => kind === Kind.cron && hexToString(data).includes("@")),
  };
}
