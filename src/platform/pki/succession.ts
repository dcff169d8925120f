/** The chain of a fleet's CAs, in which each one has signed the rekey that replaced it. */
import { sign, verify, X509Certificate } from "node:crypto";
import { parseRekey, type Rekey, type Succession } from "#protocol/rekey-exchange.ts";
import type { AuthorityPems } from "./fleet-authority.ts";

/** Appends a CA replacement (rekey) to the chain, signed by the old CA. `succession` is undefined the first time. */
export function extendSuccession(succession: Succession | undefined, former: AuthorityPems, rekey: Rekey): Succession {
  const text = JSON.stringify(rekey);
  const signature = sign("sha256", signedBytes(text), former.caKeyPem).toString("base64");
  return {
    foundingCaPem: succession?.foundingCaPem ?? former.caPem,
    rekeys: [...(succession?.rekeys ?? []), { text, signature }],
  };
}

/**
 * Returns the latest rekey if an unbroken chain of signatures leads to it from `caPem`. Undefined if that CA is the
 * latest already, or if the chain is outdated, forged or another fleet's.
 */
export function verifiedRekey({ rekeys }: Succession, caPem: string): Rekey | undefined {
  let reached: Rekey | undefined;
  for (const { text, signature } of rekeys) {
    const { publicKey } = new X509Certificate(reached?.caPem ?? caPem);
    if (verify("sha256", signedBytes(text), publicKey, Buffer.from(signature, "base64"))) reached = parseRekey(text);
    else if (reached !== undefined) return undefined;
  }
  return reached;
}

/** The CAs of a trusted succession that have been replaced, oldest first. */
export function formerAuthorities({ foundingCaPem, rekeys }: Succession): readonly string[] {
  return [foundingCaPem, ...rekeys.slice(0, -1).map(({ text }) => parseRekey(text).caPem)];
}

export function isSignedBy(certificatePem: string, caPem: string): boolean {
  return new X509Certificate(certificatePem).verify(new X509Certificate(caPem).publicKey);
}

/** Returns the bytes to sign for a rekey. The prefix keeps the signature from being valid for a certificate. */
function signedBytes(text: string): Buffer {
  return Buffer.from(`bramble rekey\n${text}`);
}
