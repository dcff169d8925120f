/** The record of a fleet's rekeys. A fleet that still has its first CA has none. */
import { type Succession, successionSchema } from "../../protocol/rekey-exchange.ts";
import type { StoreKey, StoreReader } from "../../store/types.ts";

export const successionKey: StoreKey = "/bramble/succession";

export async function readSuccession(reader: StoreReader): Promise<Succession | undefined> {
  const found = await reader.get(successionKey);
  return found && successionSchema.parse(JSON.parse(found.value));
}
