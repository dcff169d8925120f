/** Describes which version has failed, where and why. */
import type { Pod } from "#api/kinds/pod.ts";
import type { RolloutFailure, RolloutStatus } from "./rollout-state.ts";

/** Returns a text such as `revision 3 failed on shed: …`. `others` is the number of further failures. */
export function describeFailure({ version, revision, node, cause }: RolloutFailure, others = 0): string {
  const which = revision === undefined ? `version ${version}` : `revision ${revision}`;
  const more = others > 0 ? ` and in ${others} more ${others === 1 ? "place" : "places"}` : "";
  const where = node === undefined ? "" : ` on ${node}${more}`;
  return `${which} failed${where}: ${cause}`;
}

/** Adds the names of changed keys, such as `configmap/sensor: MODE`, to the cause of a failure. */
export function withChangedValues(cause: string, changedValues: string | undefined): string {
  return changedValues === undefined ? cause : `${cause}, after a change of ${changedValues}`;
}

/**
 * Whether these troubled pods, after an undo, count as a problem of the restored version. For a DaemonSet, only the board
 * of the failure is known to have worked. Another one may have been broken all along, and must not hide the failure.
 */
export function blamesRestoredVersion(kind: string, status: RolloutStatus, troubled: readonly Pod[]): boolean {
  const failedOn = kind === "DaemonSet" ? findMainFailure(status)?.node : undefined;
  return failedOn === undefined || troubled.some(({ spec }) => spec.nodeName === failedOn);
}

/** Returns the failure that stopped or undid the rollout, which comes first, or else the current version's first failure. */
export function findMainFailure({
  phase,
  version,
  good,
  undoing,
  failures = [],
}: RolloutStatus): RolloutFailure | undefined {
  return failures.find((failure) =>
    phase === "Undone" || undoing !== undefined ? failure.version !== good : failure.version === version,
  );
}

/** The command that shows the logs of a failed revision. `word` is as in `app/shop` or `deployment/web`. */
export function failedLogsCommand(namespace: string | undefined, word: string): string {
  return `bramble rollout logs -n ${namespace} ${word}`;
}
