/** Merges services that each use one key into a few services, in which every two keys meet at least once. */
import { isDeepStrictEqual } from "node:util";

type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);

function haveConflict(one: unknown, other: unknown): boolean {
  if (one === undefined || other === undefined || (Array.isArray(one) && Array.isArray(other))) return false;
  if (isFields(one) && isFields(other)) return Object.keys(one).some((key) => haveConflict(one[key], other[key]));
  return !isDeepStrictEqual(one, other);
}

function merge(one: unknown, other: unknown): unknown {
  if (Array.isArray(one) && Array.isArray(other)) return [...new Set([...one, ...other])];
  if (!isFields(one) || !isFields(other)) return other ?? one;
  return Object.fromEntries(Object.keys({ ...one, ...other }).map((key) => [key, merge(one[key], other[key])]));
}

/** A service lists under `x-not-with` the keys that Docker refuses beside its own. With `x-alone`, it is kept as it is. */
export function canCombine(one: Fields, other: Fields): boolean {
  const refuses = ({ "x-not-with": keys, "x-alone": isAlone }: Fields, second: Fields) =>
    isAlone === true || (Array.isArray(keys) && keys.some((key) => key in second));
  return !refuses(one, other) && !refuses(other, one) && !haveConflict(one, other);
}

/** The names of the services that `packPairs` has merged into this one. */
export function listParts(service: Fields | undefined): string[] {
  const parts = service?.["x-parts"];
  return Array.isArray(parts) ? parts.map(String) : [];
}

/** The service `peer` stays as it is, because the others refer to it. */
export function packPairs(services: Readonly<Record<string, Fields>>): Record<string, Fields> {
  const singles = Object.entries(services).map(([name, fields]): Fields => ({ ...fields, "x-parts": [name] }));
  const packs: Fields[][] = [];
  const haveMet = (one: Fields, other: Fields) => packs.some((pack) => pack.includes(one) && pack.includes(other));
  for (const one of singles) {
    for (const other of singles) {
      if (one === other || haveMet(one, other) || !canCombine(one, other)) continue;
      const pack = [one, other];
      const countNewPairs = (single: Fields) => pack.filter((member) => !haveMet(member, single)).length;
      for (const single of singles.toSorted((first, second) => countNewPairs(second) - countNewPairs(first)))
        if (!pack.includes(single) && pack.every((member) => canCombine(member, single))) pack.push(single);
      packs.push(pack);
    }
  }
  const merged = packs.map((pack, index) => [`pack${index + 1}`, pack.reduce<unknown>(merge, {})]);
  return Object.fromEntries([...Object.entries(services).filter(([name]) => name === "peer"), ...merged]);
}
