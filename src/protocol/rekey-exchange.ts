/** The requests and documents with which a fleet gets new keys. See docs/design/rekey.md. */
import { z } from "zod";

/** POST: the administrator asks whether the fleet can be rekeyed now. Changes nothing. */
export const rekeyCheckPath = "/bramble/v1/rekey/check";
/** POST: the administrator gives the fleet new keys. */
export const rekeyPath = "/bramble/v1/rekey";
/** GET, without credentials: the fleet's history of rekeys; `null` if it still has its first CA. */
export const successionPath = "/bramble/v1/succession";

export const rekeyCheckSchema = z.object({
  /** The machines that will get certificates of the new CA. */
  boards: z.array(z.object({ node: z.string(), isAway: z.boolean() })),
});
export type RekeyCheck = z.infer<typeof rekeyCheckSchema>;

/** The new CA, and an administrator's credential that it has signed. */
export const rekeyAnswerSchema = z.object({ caPem: z.string(), certificatePem: z.string(), keyPem: z.string() });
export type RekeyAnswer = z.infer<typeof rekeyAnswerSchema>;

/** One change of the fleet's keys. It contains nothing that must stay secret. */
const rekeySchema = z.object({
  caPem: z.string(),
  /** The id of the new key that signs service account tokens. */
  tokenKeyId: z.string(),
  /** Each voter's new certificate, and the new key for Secrets as a JWE that only that voter's private key opens. */
  voters: z.array(z.object({ certificatePem: z.string(), sealedKey: z.string() })),
});
export type Rekey = z.infer<typeof rekeySchema>;

/** All rekeys of a fleet, oldest first. Each `text` is a `Rekey` as JSON, signed by the CA that it replaces. */
export const successionSchema = z.object({
  foundingCaPem: z.string(),
  rekeys: z.array(z.object({ text: z.string(), signature: z.base64() })).min(1),
});
export type Succession = z.infer<typeof successionSchema>;

export function parseRekey(text: string): Rekey {
  return rekeySchema.parse(JSON.parse(text));
}

/** Returns the latest rekey. The caller must already have verified the signatures. */
export function latestRekey({ rekeys }: Succession): Rekey {
  return parseRekey(rekeys.at(-1)?.text ?? "");
}
