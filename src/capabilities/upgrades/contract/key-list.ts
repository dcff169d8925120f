/** The keys whose releases a board installs, as the fleet announces them and the board stores them. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";

export const keysMax = 16;

const keyListSchema = z.object({
  /** Increases with each change, to prevent the replay of an earlier list. */
  serial: z.int().nonnegative(),
  /** Each key is the base64 line of a minisign public key. */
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
