/** The keys whose releases a board installs, as the fleet announces them and as the board keeps them. */
import { z } from "zod";
import { jsonAs } from "../../../lib/json-of.ts";

export const keysMax = 16;

const keyListSchema = z.object({
  /** Rises with each change, so that an earlier list cannot be played again. */
  serial: z.int().nonnegative(),
  /** Each is the line of base64 of a minisign public key. */
  keys: z
    .array(z.string().regex(/^RW[A-Za-z0-9+/]{54}$/))
    .min(1)
    .max(keysMax),
});
export type KeyList = z.infer<typeof keyListSchema>;

export function readKeyList(text: string): KeyList | undefined {
  return jsonAs(keyListSchema, text);
}

export function areSameKeys(one: readonly string[], other: readonly string[]): boolean {
  return one.toSorted().join() === other.toSorted().join();
}
