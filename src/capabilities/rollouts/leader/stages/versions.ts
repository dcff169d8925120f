/** What becomes of a rollout's state when the workload's template changes. Pure. */

import { isPodReady } from "../../../../api/kinds/pod-state.ts";
import type { RolloutStatus } from "../../contract/rollout-state.ts";
import { type Member, restartsOf } from "../../contract/stages/member.ts";

export interface VersionChange {
  readonly previous: RolloutStatus | undefined;
  readonly version: string;
  /** The members as the previous version sees them. */
  readonly previousMembers: readonly Member[];
  /** The number of Ready pods of each version that has pods. */
  readonly running: ReadonlyMap<string, number>;
}

export function beginVersion(change: VersionChange): RolloutStatus {
  const { previous, version, running } = change;
  const isPromoted =
    previous !== undefined && version !== previous.good && hasProvedEnough(previous, change.previousMembers);
  const good = isPromoted ? previous.version : (previous?.good ?? mostReady(running, version));
  const isUndone = previous?.phase === "Stopped" && version === good;
  const abandoned = [...(previous?.abandoned ?? []), ...(previous === undefined ? [] : [previous.version])];
  return {
    version,
    attempt: (previous?.attempt ?? 0) + 1,
    phase: isUndone ? "Undone" : version === good ? "Complete" : "Progressing",
    good,
    earlier: isPromoted ? previous.good : previous?.earlier,
    abandoned: [...new Set(abandoned)].filter((other) => other !== good && other !== version),
    failures: previous?.failures?.filter((failure) => isUndone || failure.version === good),
    ...(isUndone && { message: previous.message }),
  };
}

/**
 * A version that runs well everywhere is good when the next one comes, even if it has not been watched for long:
 * people expect to return to what they saw working.
 */
function hasProvedEnough({ phase, failures = [], version }: RolloutStatus, members: readonly Member[]): boolean {
  const failed = new Set(failures.filter((failure) => failure.version === version).map(({ member }) => member));
  const present = members.filter(({ name, isAway, isLeft }) => !isAway && !isLeft && !failed.has(name));
  const isWell = ({ pod }: Member) => pod !== undefined && isPodReady(pod) && restartsOf(pod) === 0;
  return phase === "Progressing" && present.length > 0 && present.every(isWell);
}

/** Without a proved version, the one that works in most places is the best to return to. */
function mostReady(running: ReadonlyMap<string, number>, current: string): string | undefined {
  const others = Array.from(running).filter(([version, ready]) => version !== current && ready > 0);
  return others.sort(([, one], [, other]) => other - one)[0]?.[0];
}
