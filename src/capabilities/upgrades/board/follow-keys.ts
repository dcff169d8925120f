/** Applies the fleet's key changes to a board's trusted keys. Only a board without keys accepts an unsigned list. */
import { Buffer } from "node:buffer";
import { type KeyList, readKeyList } from "../contract/key-list.ts";
import type { TrustOrder } from "../contract/orders.ts";
import { isSignedBy, parsePublicKey, parseSignature } from "./minisign.ts";

/** Returns the board's new key list, or `kept` itself if nothing changes. */
export function applyKeyChanges(kept: KeyList | undefined, { changes }: TrustOrder): KeyList | undefined {
  if (kept === undefined) return readKeyList(changes.at(-1)?.list ?? "");
  return changes.reduce((current, { list, signature: text = "" }) => {
    const next = readKeyList(list);
    const signature = parseSignature(text);
    if (next === undefined || signature === undefined || next.serial <= current.serial) return current;
    return current.keys.some((key) => isSignedBy(Buffer.from(list), signature, parsePublicKey(key))) ? next : current;
  }, kept);
}
