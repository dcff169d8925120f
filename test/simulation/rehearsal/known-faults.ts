/** Faults that releases have had, as changes of the source text. The rehearsal must find each when it is put back. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export interface Substitution {
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

interface KnownFault {
  readonly substitutions: readonly Substitution[];
  /** Matches the shortest story that shows this fault, and no other. */
  readonly story: RegExp;
}

export const knownFaults: Readonly<Record<string, KnownFault>> = {};

/** Throws if the source no longer has the text to replace, exactly once. */
export function substitutionsOf(fault: string): readonly Substitution[] {
  const substitutions = knownFaults[fault]?.substitutions;
  if (substitutions === undefined)
    throw new Error(`no fault is called ${fault}: use ${Object.keys(knownFaults).join(", ")}`);
  for (const { file, from } of substitutions) {
    const times = readFileSync(join(import.meta.dirname, "../../..", file), "utf8").split(from).length - 1;
    if (times !== 1)
      throw new Error(`${file} has "${from}" ${times} times: adapt the fault ${fault} in known-faults.ts`);
  }
  return substitutions;
}
