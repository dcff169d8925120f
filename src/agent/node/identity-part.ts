/** Keeps this board's identity token on its Node, and acts on the result of `judgeIdentityTokens`. */

import { endpointAnnotation } from "#api/mesh-annotations.ts";
import { identityTokenAnnotation } from "#api/rules/board-health.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { PartLoop } from "#lib/parts/part-loop.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import type { BoardContext } from "../board-context.ts";
import { describeOtherAddress, formatTokens, judgeIdentityTokens, noTokens } from "./identity-token.ts";

/** How long the cloned-card fault is shown. A refused clone never reconnects, so a fix cannot be detected. */
const shownMs = 120_000;
/** The time that a refused clone of this board needs to stop and to have its last reports written. */
const cloneEndsMs = 5_000;

/** Detects cloned SD cards. On the clone, `onRefused` gets the original's address and must close the link at once. */
export function startIdentityPart(
  context: BoardContext,
  ownAddress: string,
  onRefused: (first: string) => void,
): PartLoop {
  const { node, facts, desired, reporter, clock } = context;
  let tokens = noTokens;
  let isNewConnection = true;
  let clone: { readonly address: string; readonly seenMs: number } | undefined;
  const reconcile = async () => {
    const sinceMs = clock.monotonicMs() - (clone?.seenMs ?? Number.NEGATIVE_INFINITY);
    if (clone === undefined || sinceMs >= shownMs) return undefined;
    reporter.overwritten.send();
    return {
      faults: [clonedCardFault(node, clone.address)],
      againMs: (sinceMs < cloneEndsMs ? cloneEndsMs : shownMs) - sinceMs,
    };
  };
  const loop = new PartLoop(
    { name: "identity", failure: clonedCardFault(node, describeOtherAddress(undefined)), reconcile },
    context,
  );

  // Checks for a cloned SD card. Runs outside the loop: the first report needs the token, and a clone must stop
  // reporting.
  const judge = () => {
    if (!desired.isInStep.value) {
      isNewConnection = true;
      return;
    }
    const { annotations = {}, resourceVersion = "0" } = desired.slice.value.view.node(node)?.metadata ?? {};
    const verdict = judgeIdentityTokens(
      tokens,
      { text: annotations[identityTokenAnnotation] ?? "", resourceVersion },
      facts.bootId,
    );
    const endpoint = annotations[endpointAnnotation];
    tokens = verdict.tokens;
    if (verdict.finding === "refused") return onRefused(describeOtherAddress(endpoint));
    reporter.node.annotate({ [identityTokenAnnotation]: formatTokens(tokens) });
    if (verdict.finding !== "none") reporter.node.reportAgain();
    // Only after the verdict, because a clone's report would overwrite the original's Node.
    else if (isNewConnection) reporter.node.restoreDropped();
    isNewConnection = false;
    if (verdict.finding !== "copyFound") return;
    clone = { address: describeOtherAddress(endpoint, ownAddress), seenMs: clock.monotonicMs() };
    loop.wake();
  };
  desired.slice.subscribe(judge);
  desired.isInStep.subscribe(judge);
  loop.wake();
  return loop;
}

function clonedCardFault(node: string, address: string): Fault {
  return {
    reason: "IdentityCopied",
    message: `a second machine at ${address} used the identity of ${node}, probably from a cloned card; it was refused and stops its pods`,
    remedy: `on that machine, stop bramble, run \`${resetKeepingData}\`, and join it under a different name`,
    condition: "Degraded",
    isSteady: true,
  };
}
