import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Family } from "../../contract/values/family.ts";
import {
  type FindValues,
  formatValuesRef,
  readStampedFamily,
  type ValuesRef,
} from "../../contract/values/stamped-copies.ts";
import type { Use } from "../../contract/values/value-uses.ts";
import { buildCopies, type Copies } from "../values/stamped/build-copies.ts";

export interface PinnedValuesCase {
  /** The pinned revision, which owns the copies. */
  readonly revision: ApiObject;
  /** What its pods read. */
  readonly uses: readonly Use[];
  /** The stamp that the pin has already. */
  readonly pinStamp: string | undefined;
  /** The revision's own stamp, if the workload has stamped values. */
  readonly revisionStamp: string | undefined;
  readonly findCopy: FindValues;
  findCurrent(ref: ValuesRef): Family;
  /** Whether the stamp has a Secret's value that was stolen with a board, and has been replaced. */
  isStolen(stamp: string): boolean;
}

/**
 * Takes each object from the pin's stamp, or else from the revision's, or else as it is now. It passes over a copy with
 * which no pod could start, so that a person can repair the pin by creating the missing object or key.
 */
export function choosePinnedValues(given: PinnedValuesCase): Copies {
  const { revision, uses, pinStamp, revisionStamp, findCopy, findCurrent, isStolen } = given;
  const usesByObject = Map.groupBy(uses, formatValuesRef);
  const findUsable = (stamp: string | undefined, ref: Use) => {
    if (stamp === undefined || (ref.kind === "Secret" && isStolen(stamp))) return undefined;
    const family = readStampedFamily(stamp, ref, findCopy);
    return family && usesByObject.get(formatValuesRef(ref))?.every((use) => satisfies(family, use))
      ? family
      : undefined;
  };
  if (pinStamp !== undefined && uses.every((use) => findUsable(pinStamp, use))) return { stamp: pinStamp, copies: [] };
  const choose = (ref: Use) => findUsable(pinStamp, ref) ?? findUsable(revisionStamp, ref) ?? findCurrent(ref);
  return buildCopies(revision, uses, choose, undefined);
}

function satisfies({ base, variants }: Family, { isOptional, keys = [] }: Use): boolean {
  if (isOptional || base === undefined) return isOptional;
  const hasKey = (key: string) =>
    [base, ...variants].some(
      ({ data = {}, binaryData = {} }) => Object.hasOwn(data, key) || Object.hasOwn(binaryData, key),
    );
  return keys.every(hasKey);
}
