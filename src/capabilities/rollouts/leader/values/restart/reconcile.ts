/** Restarts the pods whose values have changed, for workloads with the annotation `bramble.io/restart-on-change`. */

import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { replicaSetResource } from "#api/kinds/apps/replica-set.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { addedVariables, listAddedSources } from "#api/rules/added-variables.ts";
import { changedValuesAnnotation, restartingAnnotation } from "#api/rules/changed-values.ts";
import { templateHashLabel } from "#api/rules/deployment/names.ts";
import { withOneWriter } from "#api/rules/one-writer.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { workloadResources } from "#api/rules/workload-kinds.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, type Watch, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { Change, Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { podForBoard } from "#controllers/daemon-set/pod-for-board.ts";
import { shortestWaitMs } from "#controllers/earliest.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import { LastingEvents } from "#controllers/lasting-events.ts";
import { controllerReference, podFromTemplate } from "#controllers/pod-from-template.ts";
import { writesMax } from "#controllers/pod-writer.ts";
import { buildStatefulPod, ordinalOf } from "#controllers/stateful-set/identity.ts";
import { type SuccessorChecks, successorRecheckMs } from "#controllers/successors.ts";
import { compareNames } from "#lib/by-name.ts";
import { epochMs } from "#lib/dates.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { sameJson } from "#lib/same-json.ts";
import { needsRolloutState, stampsValues, wantsSafeRollouts } from "../../../contract/annotations.ts";
import { hasPassedTurn } from "../../../contract/not-now.ts";
import type { ValuesRef } from "../../../contract/values/stamped-copies.ts";
import { listValueReferences } from "../../../contract/values/value-uses.ts";
import { outdatedBoardsAnnotation, restartAnnotation, variantBaseName } from "../../../contract/values/variant.ts";
import { annotateObject } from "../../cached-writes.ts";
import type { BusyPods } from "../../not-now.ts";
import { asWaitingForTurn, listBusyDelays } from "../../not-now.ts";
import { RevisionPins } from "../../stages/revision-pins.ts";
import { FleetValues } from "../fleet-values.ts";
import { isOnOutdatedBoard, lacksAddedVariable } from "./lacking-values.ts";
import { digestAnnotation, isRestarting, planValuesRestart, recordedValuesDigest, type ValuesPlan } from "./plan.ts";
import { createPodValuesReader } from "./pod-values.ts";
import { RecentlyChangedKeys } from "./recently-changed-keys.ts";
import { type RestartRules, readRestartAnnotation, restartRules, type Workload } from "./restart-rules.ts";

/** Lets other code delay the restarts of single pods. */
export interface RestartDelays {
  /** Returns why each delayed pod must wait, by pod uid, and the time until the next check. */
  of(
    workload: Workload,
    pods: readonly Pod[],
  ): { readonly delayed: ReadonlyMap<string, string>; readonly recheckMs?: number | undefined };
  /** The boards of a DaemonSet, or the pods of a StatefulSet, that keep an earlier template because the current one failed there. */
  goneBack(workload: Workload): ReadonlySet<string>;
  /** Calls `listener` when the result of `of` may have changed for any workload. */
  onChange(listener: () => void): void;
}

/** Debounce time: one `apply` often changes several objects of a pod, or its template too. */
const settleMs = 1_000;
const gatherMs = 20;
/** How long a restart may wait before an event reports it. Shorter waits are normal. */
const reportAfterMs = 30_000;

const byRestartAnnotation = (workload: Workload) => (readRestartAnnotation(workload) === true ? [""] : []);
const workloadKey = (workload: Workload) => `${workload.kind.toLowerCase()}s/${objectKey(workload)}`;

export function valuesRestartController(
  context: ControllerContext,
  delays: RestartDelays,
  successors: SuccessorChecks,
  busyPods: BusyPods,
): Controller {
  const { client, informers, clock } = context;
  const workloads = new Map<string, Informer<Workload>>([
    ["daemonsets", informers.for(daemonSetResource)],
    ["deployments", informers.for(deploymentResource)],
    ["statefulsets", informers.for(statefulSetResource)],
  ]);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  const setsByController = informers.for(replicaSetResource).cache.indexBy(indexByControllerUid);
  const values = new FleetValues(informers);
  const valuesOf = createPodValuesReader(values);
  const pins = new RevisionPins(context);
  const changedKeys = new RecentlyChangedKeys(context, () => workloadsWithRestartOnChange().length > 0);
  const recorder = new EventRecorder(context, "values-controller");
  const events = new LastingEvents(recorder);
  /** Each pod's digest at binding, by uid. Kept until the pod is annotated, because the values may change meanwhile. */
  const digestsAtBinding = new Map<string | undefined, string>();
  const waits = new Map<string, { readonly why: string; readonly sinceMs: number }>();

  const workloadsWithRestartOnChange = () =>
    Array.from(workloads.values()).flatMap(({ cache }) => cache.indexBy(byRestartAnnotation).get(""));
  const findWorkload = (key: string) =>
    workloads.get(key.slice(0, key.indexOf("/")))?.cache.get(key.slice(key.indexOf("/") + 1));

  function listWorkloadPods({ kind, metadata: { uid = "" } }: Workload) {
    const own = podsByController.get(uid);
    if (kind !== "Deployment") return { pods: own, released: [] };
    const members = setsByController.get(uid).flatMap(({ metadata }) => podsByController.get(metadata.uid ?? ""));
    return { pods: members, released: own.filter(isRestarting) };
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const workload = findWorkload(key);
    if (workload === undefined || workload.metadata.deletionTimestamp !== undefined) {
      waits.delete(key);
      return done;
    }
    const listed = listWorkloadPods(workload);
    const own = { ...listed, pods: listed.pods.map(asWaitingForTurn) };
    const planned = workload.kind === "Deployment" ? withOneWriter(workload, claims.cache) : workload;
    const rules = restartRules(planned, own.pods, Array.from(nodes.cache.values()), delays.goneBack(workload));
    const { delayed, recheckMs: delayedRecheckMs } = delays.of(workload, own.pods);
    // StatefulSets restart the pod with the highest ordinal first.
    const direction = workload.kind === "StatefulSet" ? -1 : 1;
    const restartSortKey = ({ metadata, spec }: Pod) =>
      (workload.kind === "DaemonSet" && spec.nodeName) || metadata.name;
    const wantedValuesOf = (pod: Pod) =>
      lacksAddedVariable(values, workload, pod) ? { ...valuesOf(pod), digest: "added" } : valuesOf(pod);
    const plan = planValuesRestart({
      rules,
      pods: own.pods.toSorted((one, other) => direction * compareNames(restartSortKey(one), restartSortKey(other))),
      released: own.released,
      valuesOf: wantedValuesOf,
      digestAtStart: (pod) =>
        digestsAtBinding.get(pod.metadata.uid) ??
        (isOnOutdatedBoard(values, workload, pod) ? "outdated" : valuesOf(pod).digest),
      isAway: (board) => {
        const node = nodes.cache.get(board);
        return node === undefined || !isNodeReady(node);
      },
      delayed: new Map([...listBusyDelays(workload, listed.pods, busyPods), ...delayed]),
      nowMs: epochMs(clock.now()),
    });
    await inParallel(plan.mark, writesMax, ({ pod, digest = null, isRestarting }) => {
      const isNew = recordedValuesDigest(pod) === undefined;
      // The pods of a staged workload may run earlier values, and its revisions name the changed keys.
      const keys = isNew && !wantsSafeRollouts(workload) ? changedKeys.describe(pod) : undefined;
      const annotations = {
        [digestAnnotation]: digest,
        [restartingAnnotation]: isRestarting ? "true" : null,
        ...(keys !== undefined && { [changedValuesAnnotation]: keys }),
      };
      return patchPod(pod, { annotations }, undefined, signal);
    });
    await completeMarks(workload, rules.isAsked ? listed.pods.filter(rules.isPinned) : [], signal);
    const ending = rules.method === "release" ? [] : plan.restart;
    const replacements = ending.map((old) => ({ old, next: buildRestartedPod(workload, old), version: "" }));
    const refusals = await successors.findRefusals(workload, replacements, signal);
    const [refusal] = refusals.values();
    const isOutdated = (pod: Pod) => rules.isAsked && recordedValuesDigest(pod) !== wantedValuesOf(pod).digest;
    const busy = await busyPods.ask(
      workload,
      {
        cause: "values",
        pods: [...listed.pods.filter((pod) => !hasPassedTurn(pod)), ...listed.released],
        due: [...plan.restart.filter((pod) => !refusals.has(pod)), ...plan.remove],
        isWaiting: (pod) => isOutdated(pod) && !delayed.has(pod.metadata.uid ?? "") && !rules.reasonToKeep(pod),
        isExempt: () => false,
        // A pod that leaves its ReplicaSet keeps running until it is removed.
        isChosen: (pod) => ending.includes(pod) || plan.remove.includes(pod),
      },
      signal,
    );
    const mayGo = (pod: Pod) => !refusals.has(pod) && !busy.has(pod);
    await inParallel(plan.remove.filter(mayGo), writesMax, (pod) => deletePod(pod, signal));
    for (const pod of ending.filter(mayGo)) await pins.handOver(pod, signal);
    const restarted = plan.restart.filter(mayGo);
    await inParallel(restarted, writesMax, (pod) => restartPod(workload, rules.method, pod, signal));
    const delayMs = shortestWaitMs([
      plan.recheckMs,
      refusal && successorRecheckMs,
      reportRestartProblems(key, workload, { ...plan, fault: plan.fault ?? refusal?.message }),
      plan.waitsFor === undefined ? undefined : delayedRecheckMs,
    ]);
    return delayMs === undefined ? done : { kind: "after", delayMs };
  }

  /** Runs when all pods have their digests. A pinned pod is not restarted, so its board must give it the added variables. */
  async function completeMarks(workload: Workload, pinned: readonly Pod[], signal: AbortSignal) {
    const { [addedVariables.key]: added, [outdatedBoardsAnnotation]: outdated } = workload.metadata.annotations ?? {};
    const hasState = needsRolloutState(workload) || stampsValues(workload) !== false;
    for (const pod of added === undefined || hasState ? [] : pinned)
      if (pod.metadata.annotations?.[addedVariables.key] !== added)
        await patchPod(pod, { annotations: { [addedVariables.key]: added } }, undefined, signal);
    const resource = workloadResources.find(({ kind }) => kind === workload.kind);
    if (outdated !== undefined && resource !== undefined)
      await annotateObject(context, resource, workload, { [outdatedBoardsAnnotation]: null }, signal);
  }

  async function restartPod(workload: Workload, method: RestartRules["method"], pod: Pod, signal: AbortSignal) {
    const release = { labels: { [templateHashLabel]: null }, ownerReferences: [controllerReference(workload)] };
    const metadata = { annotations: { [restartingAnnotation]: "true" }, ...(method === "release" && release) };
    await patchPod(pod, metadata, method === "stop" ? { activeDeadlineSeconds: 1 } : undefined, signal);
    if (method === "delete") await deletePod(pod, signal);
    const message = `Restarting pod ${pod.metadata.name} on ${pod.spec.nodeName}, because its values have changed`;
    recorder.record(workload, { type: "Normal", reason: "ValuesChanged", message });
  }

  /** Patches the pod and waits for the cache. The uid keeps the patch from changing a later pod of the same name. */
  async function patchPod(pod: Pod, metadata: object, spec: object | undefined, signal: AbortSignal): Promise<void> {
    const body = { metadata: { ...metadata, uid: pod.metadata.uid }, ...(spec && { spec }) };
    const written = await client.mergePatch(podResource, pod.metadata, body, signal);
    await pods.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  async function deletePod(pod: Pod, signal: AbortSignal): Promise<void> {
    await client.remove(podResource, pod, {}, signal);
    await waitForDeletion(pods, objectKey(pod), pod.metadata.uid, signal);
  }

  /** Records warning events about blocked restarts. Returns the time until the current wait is due to be reported. */
  function reportRestartProblems(
    key: string,
    workload: Workload,
    { waitsFor, fault, mark }: ValuesPlan,
  ): number | undefined {
    const invalid = `the annotation ${restartAnnotation} has no effect: set it to "true" or "false"`;
    events.report(
      workload,
      { type: "Warning", reason: "InvalidAnnotation" },
      readRestartAnnotation(workload) === undefined ? invalid : undefined,
    );
    if (mark.length > 0) return undefined;
    events.report(
      workload,
      { type: "Warning", reason: "ValuesUnusable" },
      fault && `Pods are not restarted, because ${fault}`,
    );
    if (waitsFor === undefined) waits.delete(key);
    else if (waits.get(key)?.why !== waitsFor) waits.set(key, { why: waitsFor, sinceMs: clock.monotonicMs() });
    const wait = waits.get(key);
    const leftMs = wait === undefined ? 0 : wait.sinceMs + reportAfterMs - clock.monotonicMs();
    const message = wait === undefined || leftMs > 0 ? undefined : `Pods still have their old values: ${wait.why}`;
    events.report(workload, { type: "Warning", reason: "ValuesRestartWaits" }, message);
    return leftMs > 0 ? leftMs : undefined;
  }

  function handlePodChange(change: Change<Pod>): readonly string[] {
    const { object: pod } = change;
    const owner = podOwner(pod);
    const key = `${owner?.resource}/${objectKey({ metadata: { ...pod.metadata, name: owner?.name ?? "" } })}`;
    const workload = owner && findWorkload(key);
    const isAsked = workload !== undefined && readRestartAnnotation(workload) === true;
    const isBinding =
      pod.spec.nodeName !== undefined && change.type === "updated" && change.old.spec.nodeName === undefined;
    if (isAsked && isBinding) digestsAtBinding.set(pod.metadata.uid, valuesOf(pod).digest);
    else if (change.type === "deleted" || recordedValuesDigest(pod) === digestsAtBinding.get(pod.metadata.uid))
      digestsAtBinding.delete(pod.metadata.uid);
    return isAsked || (owner !== undefined && (recordedValuesDigest(pod) !== undefined || isRestarting(pod)))
      ? [key]
      : [];
  }

  const valueChanges: Watch = (wake) =>
    values.onChange((kind, object) => {
      const name = variantBaseName(object) ?? object.metadata.name;
      const isChanged = (use: ValuesRef) => use.kind === kind && [name, object.metadata.name].includes(use.name);
      for (const workload of workloadsWithRestartOnChange())
        if (
          workload.metadata.namespace === object.metadata.namespace &&
          [...listAddedSources(workload), ...listWorkloadPods(workload).pods.flatMap(listValueReferences)].some(
            isChanged,
          )
        )
          wake(workloadKey(workload), settleMs);
    });

  const isAnnotated = ({ metadata }: Workload) => metadata.annotations?.[restartAnnotation] !== undefined;
  return defineController(context, {
    name: "values-restart",
    concurrency: 4,
    watches: [
      ...Array.from(workloads.values(), (informer) =>
        watch(informer, (change) => oldAndNewObjects(change).filter(isAnnotated).map(workloadKey), gatherMs),
      ),
      watch(pods, handlePodChange, gatherMs),
      valueChanges,
      watch(
        nodes,
        (change) => {
          const facts = oldAndNewObjects(change).map((node) => [
            node.metadata.labels,
            node.spec.taints,
            isNodeReady(node),
          ]);
          return sameJson(facts[0], facts[1]) ? [] : workloadsWithRestartOnChange().map(workloadKey);
        },
        settleMs,
      ),
      (wake) =>
        delays.onChange(() => {
          for (const workload of workloadsWithRestartOnChange()) wake(workloadKey(workload));
        }),
    ],
    reconcile,
  });
}

/** Builds the pod that the workload's controller will create after `old` has ended for a restart. */
function buildRestartedPod(workload: Workload, old: Pod): Pod {
  const { labels = {}, ownerReferences = [] } = old.metadata;
  const pod = buildFromTemplate(workload, old);
  return { ...pod, metadata: { ...pod.metadata, labels, ownerReferences } };
}

function buildFromTemplate(workload: Workload, old: Pod): Pod {
  const { template } = workload.spec;
  const { name } = old.metadata;
  if (workload.kind === "Deployment") return podFromTemplate(workload, template, name);
  if (workload.kind === "DaemonSet") return podForBoard(workload, old.spec.nodeName ?? "", "", name);
  return buildStatefulPod(workload, ordinalOf(workload, old) ?? 0, { name: "", template });
}
