/** Signs approved requests for client certificates with the fleet's CA, and removes expired ones. */
import {
  type CertificateSigningRequest,
  certificateSigningRequestResource,
} from "#api/kinds/certificates/certificate-signing-request.ts";
import { formatTime } from "#api/meta/time.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController } from "#client/define-controller.ts";
import { epochMs } from "#lib/dates.ts";
import { TerminalError } from "#lib/errors.ts";
import { planSigning } from "./plan.ts";

/** Signs client certificates with the fleet's CA. Requests and certificates are base64-encoded PEM. */
export interface ClientSigner {
  /**
   * Returns the signed certificate. Throws `TerminalError` if the request is invalid, or asks for the name of a board
   * or voter.
   */
  sign(request: string, lifetimeSeconds: number | undefined): Promise<string>;
}

export function certificateSignerController(context: ControllerContext, signer: ClientSigner): Controller {
  const { client, informers, clock } = context;
  const requests = informers.for(certificateSigningRequestResource);

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const request = requests.cache.get(name);
    if (request === undefined) return done;
    const plan = planSigning(request, epochMs(clock.now()));
    const { uid } = request.metadata;
    switch (plan.step) {
      case "wait":
        return { kind: "after", delayMs: plan.delayMs };
      case "remove":
        await client.delete(certificateSigningRequestResource, request.metadata, { preconditions: { uid } }, signal);
        return done;
      case "fail":
        await writeStatus(withFailedCondition(request, plan.reason, plan.message), signal);
        return done;
      case "sign":
        await writeStatus(await signRequest(request), signal);
        return done;
    }
  }

  async function signRequest(request: CertificateSigningRequest): Promise<CertificateSigningRequest> {
    const { spec, status } = request;
    try {
      const certificate = await signer.sign(spec.request, spec.expirationSeconds);
      return { ...request, status: { ...status, certificate } };
    } catch (error) {
      if (error instanceof TerminalError) return withFailedCondition(request, "SignerValidationFailure", error.message);
      throw error;
    }
  }

  function withFailedCondition(
    request: CertificateSigningRequest,
    reason: string,
    message: string,
  ): CertificateSigningRequest {
    const now = formatTime(clock.now());
    const times = { lastUpdateTime: now, lastTransitionTime: now };
    const condition = { type: "Failed", status: "True" as const, reason, message, ...times };
    return { ...request, status: { ...request.status, conditions: [...(request.status.conditions ?? []), condition] } };
  }

  async function writeStatus(request: CertificateSigningRequest, signal: AbortSignal): Promise<void> {
    await client.updateStatus(certificateSigningRequestResource, request, signal);
  }

  return defineController(context, { name: "certificate-signer", for: certificateSigningRequestResource, reconcile });
}
