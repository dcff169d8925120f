/**
 * The steps that all orders on claims share: hold the claims, stop their pods, wait, cancel, release
 * (`docs/design/claim-operations.md`). Every action may be repeated, so that another leader can continue after any. Pure.
 */
import type { OperationStatus } from "#api/kinds/claim-operation.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { MoveStatus } from "#api/kinds/volume-move.ts";
import { type Hold, readHold } from "../../contract/claim-holds.ts";
import { type FleetState, isConnected, type Member } from "./fleet-state.ts";

export type OrderStatus = MoveStatus | OperationStatus;

type Annotations = Readonly<Record<string, string | null>>;

export type Deed =
  /** Is refused if one of the pods would not start again on `board`. */
  | { readonly type: "checkPods"; readonly pods: readonly Pod[]; readonly force: boolean; readonly board?: string }
  | { readonly type: "stopPod"; readonly pod: Pod; readonly isAway: boolean }
  /** Without a `hold`, releases the claim. */
  | {
      readonly type: "setHold";
      readonly claim: PersistentVolumeClaim;
      readonly hold?: Hold | undefined;
      readonly annotations?: Annotations | undefined;
    }
  | { readonly type: "annotate"; readonly volume: PersistentVolume; readonly annotations: Annotations }
  | {
      readonly type: "assign";
      readonly volume: PersistentVolume;
      readonly board: string;
      readonly annotations?: Readonly<Record<string, string>>;
    }
  /** Moves the directory of a volume that has left the board to its trash. A failure is only logged. */
  | { readonly type: "removeOld"; readonly volume: PersistentVolume; readonly board: string }
  /** Sends the volumes through the leader, and then gives them to the new board. */
  | { readonly type: "sendArchives"; readonly members: readonly Member[]; readonly move: MoveStatus }
  /** Replaces the volume's content with that of the volume `source` of the same namespace and board. */
  | { readonly type: "copyBack"; readonly volume: PersistentVolume; readonly source: string };

/** If the deed is refused, `ifRefused` gives the next status. Without that, the step is repeated. */
export type Action<Status> = Deed & { readonly ifRefused?: (message: string) => Status };

export interface Step<Status> {
  /** They are carried out in this order, before `status` is saved. */
  readonly actions: readonly Action<Status>[];
  readonly status: Status;
  /** Names a wait that has a limit. Its time counts while each step gives this name. */
  readonly waitsFor?: string;
}

export interface Facts {
  readonly fleet: FleetState;
  /** For how long this leader's steps have waited for that; zero if the last one has not. */
  waitedMs(waitsFor: string): number;
}

/** An order that is under way. */
export interface Run<Status extends OrderStatus> extends Facts {
  readonly status: Status;
}

export function advance<Status extends OrderStatus>(
  run: Run<Status>,
  change: Partial<Status>,
  actions: readonly Action<Status>[] = [],
): Step<Status> {
  return { actions, status: { ...run.status, ...change } };
}

export function wait<Status extends OrderStatus>(
  { status }: Run<Status>,
  waitsFor: string,
  message = status.message,
): Step<Status> {
  return { actions: [], status: { ...status, message }, waitsFor };
}

/** Ends the order. Its next steps withdraw its requests, and only then give the claims back. */
export function cancel<Status extends OrderStatus>(
  { status }: Pick<Run<Status>, "status">,
  message: string,
): Step<Status> {
  return { actions: [], status: { ...status, phase: "Cancelling", message } };
}

/** Cancels the order if one of the step's actions is refused. */
export function orCancel<Status extends OrderStatus>(step: Step<Status>): Step<Status> {
  const ifRefused = (message: string) => cancel(step, message).status;
  return { ...step, actions: step.actions.map((action) => ({ ...action, ifRefused })) };
}

export function isHeld({ status }: Pick<Run<OrderStatus>, "status">, claim: PersistentVolumeClaim): boolean {
  return readHold(claim)?.owner?.id === status.id;
}

/** Releases those of the claims that the order holds. */
export function release(run: Run<OrderStatus>, members: readonly Pick<Member, "claim">[]): Deed[] {
  return members.flatMap(({ claim }) => (claim !== undefined && isHeld(run, claim) ? { type: "setHold", claim } : []));
}

/** The pods that must stop before an order acts, and what it may do to them. */
export interface Writers {
  readonly pods: readonly Pod[];
  readonly force: boolean;
  /** False if the order's user may not delete pods. */
  readonly mayStop: boolean;
  /** The board on which they must start again, if that is another. */
  readonly board?: string;
}

/** Takes the step only if the pods may be stopped, and would start again. */
export function afterCheck<Status extends OrderStatus>(
  { mayStop, ...writers }: Writers,
  step: Step<Status>,
): Step<Status> {
  const [pod] = writers.pods;
  if (pod !== undefined && !mayStop)
    return cancel(
      step,
      `pod ${pod.metadata.name} must stop for this, which needs the right to delete pods in the namespace ${pod.metadata.namespace}`,
    );
  return orCancel({ ...step, actions: [{ type: "checkPods", ...writers }, ...step.actions] });
}

/** Notes the pods to stop, once all claims are held. Their successors wait for the claims, and must not be stopped again and again. */
export function beginStop<Status extends OrderStatus>(status: Status, writers: Writers, claims: string): Step<Status> {
  const pods = writers.pods.map(({ metadata: { name, uid = "" } }) => ({ name, uid, stopped: false }));
  const message = `stopping the pods of ${claims}`;
  return afterCheck(writers, { actions: [], status: { ...status, phase: "Stopping", message, pods } });
}

/** Stops the noted pods. When all are gone, the status gets the changes `then`. */
export function planStop<Status extends OrderStatus>(
  run: Run<Status>,
  writers: Writers,
  then: Partial<Status>,
): Step<Status> {
  const { fleet, status } = run;
  const running = writers.pods.filter((pod) => status.pods.some(({ uid }) => uid === pod.metadata.uid));
  const pods = status.pods.map((pod) => ({ ...pod, stopped: !running.some((one) => one.metadata.uid === pod.uid) }));
  if (running.length === 0) return { actions: [], status: { ...status, ...then, pods } };
  const actions = running.flatMap((pod): Deed[] => {
    const isAway = writers.force && pod.spec.nodeName !== undefined && !isConnected(fleet, pod.spec.nodeName);
    const isStopping = isAway ? pod.metadata.deletionGracePeriodSeconds === 0 : pod.metadata.deletionTimestamp;
    return isStopping ? [] : [{ type: "stopPod", pod, isAway }];
  });
  const message = `waiting for the end of the pods ${joinNames(running.map(({ metadata }) => metadata))}`;
  return orCancel({ actions, status: { ...status, pods, message } });
}

export function joinNames(named: readonly { readonly name: string }[]): string {
  return named.map(({ name }) => name).join(", ");
}
