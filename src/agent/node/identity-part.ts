/** Keeps this board's claim on its Node, and acts on what `judgeClaims` finds. */
import { endpointAnnotation } from "../../api/mesh-annotations.ts";
import type { Fault } from "../../lib/parts/fault.ts";
import { PartLoop } from "../../lib/parts/part-loop.ts";
import type { BoardContext } from "../board-context.ts";
import { addressIn, claimAnnotation, claimText, judgeClaims, noClaims } from "./identity-claim.ts";

/** A copy that was refused does not come back, so nothing shows when it has been dealt with. */
const shownMs = 120_000;
/** By then a copy has stopped, and its last reports are written. */
const copyEndsMs = 5_000;

/** `onRefused` is called if this board is the copy, with the address of the first. It must end the link at once. */
export function startIdentityPart(
  context: BoardContext,
  ownAddress: string,
  onRefused: (first: string) => void,
): PartLoop {
  const { node, facts, desired, reporter, clock } = context;
  let claims = noClaims;
  let copy: { readonly address: string; readonly seenMs: number } | undefined;
  const reconcile = async () => {
    const sinceMs = clock.monotonicMs() - (copy?.seenMs ?? Number.NEGATIVE_INFINITY);
    if (copy === undefined || sinceMs >= shownMs) return undefined;
    reporter.overwritten.send();
    return { faults: [copied(node, copy.address)], againMs: (sinceMs < copyEndsMs ? copyEndsMs : shownMs) - sinceMs };
  };
  const loop = new PartLoop({ name: "identity", failure: copied(node, addressIn(undefined)), reconcile }, context);

  // Not in the loop: the claim must be part of the first report, and a copy must not send another.
  const judge = () => {
    if (!desired.isInStep.value) return;
    const { annotations = {}, resourceVersion = "0" } = desired.slice.value.view.node(node)?.metadata ?? {};
    const verdict = judgeClaims(claims, { text: annotations[claimAnnotation] ?? "", resourceVersion }, facts.bootId);
    const endpoint = annotations[endpointAnnotation];
    claims = verdict.claims;
    if (verdict.finding === "refused") return onRefused(addressIn(endpoint));
    reporter.node.annotate({ [claimAnnotation]: claimText(claims) });
    if (verdict.finding !== "none") reporter.node.repeat();
    if (verdict.finding !== "copyFound") return;
    copy = { address: addressIn(endpoint, ownAddress), seenMs: clock.monotonicMs() };
    loop.wake();
  };
  desired.slice.subscribe(judge);
  desired.isInStep.subscribe(judge);
  loop.wake();
  return loop;
}

function copied(node: string, address: string): Fault {
  return {
    reason: "IdentityCopied",
    message: `a second machine at ${address} ran as ${node}, as with a cloned card; it was refused and stops its pods`,
    remedy: "on that machine, stop bramble, run bramble reset, and join it under a name of its own",
    condition: "Degraded",
    isSteady: true,
  };
}
