/** Sizes and durations as the Compose specification writes them. */
import type { Value } from "./value.ts";

/** Parses a size such as `512m` or `1.5GB` into bytes. Units are powers of 1024. */
export function parseByteSize(value: Value, text = value.text()): number {
  const [, digits, unit = ""] = /^(-1|\d+(?:\.\d+)?) ?(?:([kmgtp])i?)?b?$/i.exec(text) ?? [];
  if (digits === undefined) throw value.error(`${value.key} is ${value.quotedText()}: write a size such as 512m or 2g`);
  return Math.floor(Number(digits) * 1024 ** (unit === "" ? 0 : "kmgtp".indexOf(unit.toLowerCase()) + 1));
}

const secondsOfUnit: Readonly<Record<string, number>> = {
  ns: 1e-9,
  us: 1e-6,
  µs: 1e-6,
  ms: 1e-3,
  s: 1,
  m: 60,
  h: 3_600,
  d: 86_400,
  w: 604_800,
};

/** Parses a duration such as `1m30s` into seconds, rounded up. */
export function parseDurationSeconds(value: Value): number {
  let seconds = 0;
  const rest = value.text().replaceAll(/(\d+(?:\.\d+)?)([nuµm]s|[smhdw])/gy, (_, digits: string, unit: string) => {
    seconds += Number(digits) * (secondsOfUnit[unit] ?? 0);
    return "";
  });
  if (value.text() === "0" || (rest === "" && value.text() !== "")) return Math.ceil(seconds);
  throw value.error(`${value.key} is ${value.quotedText()}: write a duration with its unit, such as 30s or 1m30s`);
}
