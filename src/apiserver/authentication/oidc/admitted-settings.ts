/**
 * Records that the author of the OIDC settings was authorized. A ConfigMap of that name which was stored without
 * this check must not take effect.
 */
import { createHash } from "node:crypto";
import type { ReplicatedStore } from "#replication/ports.ts";
import type { Mutation, StoreKey } from "#store/types.ts";

/** The store key of the record. It is outside `/registry/`, so no API request can reach it. */
const key: StoreKey = "/bramble/provider-settings";

/** Builds the write that marks the OIDC settings as authorized. Commit it together with the settings. */
export function admittedSettings(text: string | undefined): Mutation {
  return { type: "put", key, value: hashOf(text) };
}

export async function areAdmitted(
  { reader }: Pick<ReplicatedStore, "reader">,
  text: string | undefined,
): Promise<boolean> {
  return (await reader.get(key))?.value === hashOf(text);
}

function hashOf(text = ""): string {
  return JSON.stringify(createHash("sha256").update(text).digest("base64url"));
}
