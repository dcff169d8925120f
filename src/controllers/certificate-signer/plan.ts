/**
 * Decides what to do with a request for a client certificate: sign it once it is approved, and delete it after a while.
 */
import type { CertificateSigningRequest } from "#api/kinds/certificates/certificate-signing-request.ts";
import { parseTime } from "#api/meta/time.ts";
import { lifetimes } from "#lib/lifetimes.ts";

export type SigningStep =
  | { readonly step: "sign" }
  /** The request can never be signed. */
  | { readonly step: "fail"; readonly reason: string; readonly message: string }
  | { readonly step: "remove" }
  /** The request needs no action for `delayMs`. */
  | { readonly step: "wait"; readonly delayMs: number };

export const clientSigner = "kubernetes.io/kube-apiserver-client";

const decidedMsMax = lifetimes.signingRequests.decidedMs;
const pendingMsMax = lifetimes.signingRequests.pendingMs;
const requiredUsage = "client auth";
const allowedUsages = new Set([requiredUsage, "digital signature", "key encipherment"]);

/** Plans the next step for a request. Requests for other signers are only deleted when they are old. Pure. */
export function planSigning(request: CertificateSigningRequest, nowMs: number): SigningStep {
  const { conditions = [], certificate } = request.status;
  const types = new Set(conditions.map(({ type }) => type));
  const isApproved = types.has("Approved") && !types.has("Denied") && !types.has("Failed");
  if (isApproved && certificate === undefined && request.spec.signerName === clientSigner)
    return planApprovedRequest(request);
  const ageMsMax = types.size === 0 ? pendingMsMax : decidedMsMax;
  // An approved request without a certificate is waiting for another signer, so keep it as long as a pending one.
  const isOpen = isApproved && certificate === undefined;
  const leftMs = lastChangeMs(request, nowMs) + (isOpen ? pendingMsMax : ageMsMax) - nowMs;
  return leftMs <= 0 ? { step: "remove" } : { step: "wait", delayMs: leftMs };
}

function planApprovedRequest({ spec: { usages = [] } }: CertificateSigningRequest): SigningStep {
  const odd = usages.filter((usage) => !allowedUsages.has(usage));
  if (usages.includes(requiredUsage) && odd.length === 0) return { step: "sign" };
  return {
    step: "fail",
    reason: "SignerValidationFailure",
    message: `spec.usages must contain "${requiredUsage}", and may only contain ${[...allowedUsages].map((usage) => `"${usage}"`).join(", ")}`,
  };
}

function lastChangeMs({ metadata, status: { conditions = [] } }: CertificateSigningRequest, nowMs: number): number {
  const times = [metadata.creationTimestamp, ...conditions.map(({ lastUpdateTime }) => lastUpdateTime)];
  const known = times.flatMap((time) => (typeof time === "string" ? [parseTime(time) ?? 0] : []));
  return known.length === 0 ? nowMs : Math.max(...known);
}
