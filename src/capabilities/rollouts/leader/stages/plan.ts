import { shortestWaitMs } from "#controllers/earliest.ts";
import { toOneLine } from "#lib/one-line.ts";
import { describeFailure, withChangedValues } from "../../contract/failure-text.ts";
import type { RolloutFailure, RolloutStatus } from "../../contract/rollout-state.ts";
import {
  type Cause,
  countRestarts,
  findMemberFailure,
  findNotReadyCause,
  findUnfetchedImages,
  type Member,
} from "../../contract/stages/member.ts";
import { stageWaitSeconds } from "../../contract/stages/stages.ts";
import { oneStage } from "../../contract/stages/terms.ts";
import { isVerdictOfBoard } from "../../contract/trial.ts";
import { evaluateStages, type RolloutSnapshot } from "./workload-stages.ts";

export interface RolloutPlan {
  readonly status: RolloutStatus;
  /** The failures in `status` that are new, each with the container whose log belongs to it. */
  readonly found: readonly NewFailure[];
  readonly recheckMs: number | undefined;
}

export interface NewFailure {
  readonly failure: RolloutFailure;
  readonly member: Member;
  readonly container: string | undefined;
}

const causeLengthMax = 400;
const bootsInRowMax = 5;
const lastingMs = 120_000;

export function planRollout(snapshot: RolloutSnapshot): RolloutPlan {
  const { status } = snapshot;
  if (status.version === status.good) return planLateFailures(snapshot);
  // A workload's first version is never stopped after a failure, because its dependencies may appear later.
  if (status.good === undefined)
    return planVersionUnderTest({ ...snapshot, terms: { ...snapshot.terms, stages: oneStage } });
  return status.phase === "Stopped" ? { status, found: [], recheckMs: undefined } : planVersionUnderTest(snapshot);
}

/** Handles failures that a board reports late, even by days. Each board keeps the version that it now runs. */
function planLateFailures(snapshot: RolloutSnapshot): RolloutPlan {
  const { status } = snapshot;
  const late = snapshot.members.filter(
    ({ pod, wasBroken = false }) => pod !== undefined && isVerdictOfBoard(pod, wasBroken),
  );
  const found = findNewFailures({ ...snapshot, members: late }, () => status.earlier);
  const failures = [...(status.failures ?? []), ...found.map(({ failure }) => failure)];
  return { status: { ...status, failures }, found, recheckMs: undefined };
}

function planVersionUnderTest(snapshot: RolloutSnapshot): RolloutPlan {
  const { status, terms, members, times } = snapshot;
  const { version, good, attempt, earlier, abandoned } = status;
  const failing = new Set(members.filter((member) => findFailureCause(member, snapshot)).map(({ name }) => name));
  const known = (status.failures ?? []).filter(({ member }) => good !== undefined || failing.has(member));
  const found = findNewFailures(snapshot, (member) => fallbackVersionOf(status, member));
  const failures = [...known, ...found.map(({ failure }) => failure)];
  const own = failures.filter((failure) => failure.version === version);
  const walk = evaluateStages(snapshot, new Set(own.map(({ member }) => member)));
  const base = { version, attempt, good, earlier, abandoned, failures, stages: walk.stages };
  if (walk.type === "passed") {
    const complete = { ...base, phase: "Complete", good: version, earlier: good, stages: undefined } as const;
    return { status: { ...complete, failures: own }, found, recheckMs: undefined };
  }
  const deadlineMs = terms.deadlineSeconds * 1000;
  const late = members.filter((member) => !failing.has(member.name) && findNotReadyCause(member, version));
  const deadlinesMs = late.map(({ name }) => deadlineMs - (times.get(name)?.lateMs ?? 0)).filter((ms) => ms > 0);
  if (walk.type === "waits") {
    const proofMs = measureUntilProven(snapshot, walk.stages.at(-1)?.name, failing);
    return {
      status: { ...base, phase: "Progressing", ...walk.wait, ...(proofMs === 0 && { hasLasted: true }) },
      found,
      recheckMs: shortestWaitMs([walk.recheckMs, proofMs || undefined, ...deadlinesMs]),
    };
  }
  // Without automatic rollback, the failed pods stay for inspection.
  if (!terms.goesBack) for (const { failure } of found) failure.returnsTo = undefined;
  const [first = own[0]] = own.filter(({ member }) => walk.failed.has(member));
  const message = first && describeFailure(first, own.length - 1);
  const stopped = {
    ...base,
    failures: failures.toSorted((one, other) => Number(other === first) - Number(one === first)),
  };
  return { status: { ...stopped, phase: "Stopped", message, needsAttention: true }, found, recheckMs: undefined };
}

/**
 * The time until a command may report a success; undefined for a first version, which is never undone. The last stage is
 * watched for longer, but a script waits for that verdict only if a pod has restarted.
 */
function measureUntilProven(
  { status, terms, members, times }: RolloutSnapshot,
  stage: string | undefined,
  failing: ReadonlySet<string>,
): number | undefined {
  if (status.good === undefined) return undefined;
  const waitSeconds = stageWaitSeconds(terms.stages.find(({ name }) => name === stage) ?? { name: "" });
  const waitsMs = members.flatMap(({ name, pod, isAway, wasBroken }) => {
    if (pod === undefined || isAway || wasBroken || failing.has(name)) return [];
    const seconds = countRestarts(pod) > 0 ? Math.max(waitSeconds, terms.deadlineSeconds) : waitSeconds;
    return seconds * 1_000 - (times.get(name)?.steadyMs ?? 0);
  });
  return waitsMs.length === 0 ? undefined : Math.max(0, ...waitsMs);
}

/** Returns the last good version or, if that also failed on this board or pod, the version it rolled back to. */
export function fallbackVersionOf({ good, failures = [] }: RolloutStatus, member: string): string | undefined {
  return failures.find((failure) => failure.member === member && failure.version === good)?.returnsTo ?? good;
}

/** Boards also restart for causes of their own, so this counts only while the version has not lasted anywhere. */
function findBootLoop({ name, wasBroken }: Member, { times }: RolloutSnapshot): Cause | undefined {
  if (wasBroken || (times.get(name)?.bootsInRow ?? 0) < bootsInRowMax) return undefined;
  if (times.values().some(({ steadyMs }) => steadyMs >= lastingMs)) return undefined;
  return { words: `its board has restarted ${bootsInRowMax} times in a row with this version` };
}

function findFailureCause(member: Member, snapshot: RolloutSnapshot): Cause | undefined {
  const { status, terms, times } = snapshot;
  const failure = findMemberFailure(member) ?? findBootLoop(member, snapshot);
  if (failure !== undefined || member.wasBroken || (times.get(member.name)?.lateMs ?? 0) < terms.deadlineSeconds * 1000)
    return failure;
  const obstacle = findNotReadyCause(member, status.version);
  const unfetched = findUnfetchedImages(member, status.version);
  return obstacle && { ...obstacle, unfetched, words: `not Ready after ${terms.deadlineSeconds} s: ${obstacle.words}` };
}

function findNewFailures(
  snapshot: RolloutSnapshot,
  returnsTo: (member: string) => string | undefined,
): readonly NewFailure[] {
  const { status, revision, changedValues } = snapshot;
  const { version, failures = [] } = status;
  const known = new Set(failures.filter((failure) => failure.version === version).map(({ member }) => member));
  return snapshot.members.flatMap((member) => {
    const cause = known.has(member.name) ? undefined : findFailureCause(member, snapshot);
    if (cause === undefined) return [];
    const failure = {
      version,
      revision,
      member: member.name,
      node: member.node?.metadata.name,
      cause: toOneLine(withChangedValues(cause.words, changedValues), causeLengthMax),
      log: cause.log,
      unfetched: cause.unfetched,
      wasBroken: member.wasBroken || undefined,
      returnsTo: returnsTo(member.name),
    };
    return { failure, member, container: cause.container };
  });
}
