/** The record of a fleet's rekeys. A fleet that still has its first CA has none. */
import { X509Certificate } from "node:crypto";
import { latestRekey, type Succession, successionSchema } from "#protocol/rekey-exchange.ts";
import type { StoreKey, StoreReader } from "#store/types.ts";

export const successionKey: StoreKey = "/bramble/succession";

export async function readSuccession(reader: StoreReader): Promise<Succession | undefined> {
  const found = await reader.get(successionKey);
  return found && successionSchema.parse(JSON.parse(found.value));
}

export function isLatestCa(succession: Succession, caPem: string): boolean {
  return new X509Certificate(latestRekey(succession).caPem).raw.equals(new X509Certificate(caPem).raw);
}
