/** Checks all that can be known about a pod's successor before the pod ends (`docs/design/rollouts.md`). */

import { ApiError, explainRefusal } from "#api/api-error.ts";
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { claimsOfPod, listPerBoardClaims } from "#api/pod-claims.ts";
import { nextVersionAnnotation } from "#api/pod-references.ts";
import { decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { templateVersion } from "#api/rules/deployment/template-text.ts";
import { replacedPodParameter, type SuccessorWait } from "#api/rules/successor-wait.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { announcedVersion, nextVersionOrder } from "#capabilities/images/contract/announced-version.ts";
import type { ApiClient } from "#client/api-client.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { Informer } from "#client/informer.ts";
import { isAlreadyExists } from "#client/refusal.ts";
import { indexByNodeName } from "#controllers/indexes.ts";
import { PodWriter } from "#controllers/pod-writer.ts";
import { type Replacement, waitsForSuccessor } from "#controllers/replacement.ts";
import type { SuccessorChecks, SuccessorWaits } from "#controllers/successors.ts";
import { explainUnknownFolders, hasFormerFolders } from "#migrations/contract/former-folders.ts";
import { podStampAnnotation, resolvePodStamp } from "../../contract/values/stamped-copies.ts";
import type { RolloutReader } from "../stages/rollout-reader.ts";
import { FleetValues } from "../values/fleet-values.ts";
import type { PodValues } from "../values/restart/plan.ts";
import { createPodValuesReader } from "../values/restart/pod-values.ts";
import { explainNoBoard, explainNoRoom, planFetch } from "./plan.ts";
import type { PreparedBoards } from "./prepared-boards.ts";

/** Leaves space for a suffix in a host name. */
const prefixLengthMax = 58;

type Workload = DaemonSet | Deployment | StatefulSet;

interface Checked {
  readonly waits: Map<Pod, SuccessorWait>;
  /** The other replacements of working pods, each with its successor as admission has returned it. */
  readonly admitted: readonly Replacement[];
}

export class SuccessorChecker implements SuccessorChecks {
  readonly #client: ApiClient;
  readonly #nodes: Informer<Node>;
  readonly #podsOn: (board: string) => readonly Pod[];
  readonly #claims: Informer<PersistentVolumeClaim>;
  readonly #volumes: Informer<PersistentVolume>;
  readonly #writer: PodWriter;
  readonly #valuesOf: (pod: Pod) => PodValues;
  readonly #rollouts: RolloutReader;
  readonly #boards: PreparedBoards;

  constructor(context: ControllerContext, rollouts: RolloutReader, boards: PreparedBoards) {
    this.#client = context.client;
    this.#nodes = context.informers.for(nodeResource);
    this.#podsOn = context.informers.for(podResource).cache.indexBy(indexByNodeName).get;
    this.#claims = context.informers.for(persistentVolumeClaimResource);
    this.#volumes = context.informers.for(persistentVolumeResource);
    this.#writer = new PodWriter(context, new EventRecorder(context, "rollout-controller"));
    this.#valuesOf = createPodValuesReader(new FleetValues(context.informers));
    this.#rollouts = rollouts;
    this.#boards = boards;
  }

  async findRefusals(
    workload: Workload,
    replacements: readonly Replacement[],
    signal: AbortSignal,
  ): Promise<SuccessorWaits> {
    const { waits, admitted } = await this.#check(workload, replacements, signal);
    if (workload.kind !== "DaemonSet") for (const replacement of admitted) this.#boards.keepPlace(replacement);
    return waits;
  }

  async prepare(
    workload: Deployment | StatefulSet,
    pods: readonly Pod[],
    replacements: readonly Replacement[],
    signal: AbortSignal,
  ): Promise<SuccessorWaits> {
    const { waits, admitted } = await this.#check(workload, replacements, signal);
    const texts = new Map<Pod, string | null>(listStaleAnnouncements(workload, pods).map((pod) => [pod, null]));
    for (const replacement of admitted) {
      const { announcement, wait } = planFetch(replacement, this.#nodes.cache.list());
      if (announcement !== undefined) texts.set(replacement.old, nextVersionOrder.text(announcement));
      if (wait !== undefined) waits.set(replacement.old, wait);
      else if (announcement !== undefined) this.#boards.keepPlace(replacement);
    }
    const changes = Array.from(texts)
      .filter(([pod, text]) => pod.metadata.annotations?.[nextVersionAnnotation] !== text)
      .map(([pod, text]) => ({ pod, annotations: { [nextVersionAnnotation]: text } }));
    await this.#writer.annotate(changes, signal);
    return waits;
  }

  /** Admission is asked once for each version, as its pods are alike. Values may differ from board to board. */
  async #check(workload: Workload, replacements: readonly Replacement[], signal: AbortSignal): Promise<Checked> {
    const waits = new Map<Pod, SuccessorWait>();
    const admitted: Replacement[] = [];
    const answers = new Map<string, Pod | ApiError>();
    const fitsByVersion = new Map<string, boolean>();
    // A DaemonSet's pod may only be starting. And a successor that cannot start on one board would be held against its version.
    const isChecked = ({ old }: Replacement) =>
      workload.kind === "DaemonSet" || waitsForSuccessor(old, workload.status.conditions);
    for (const replacement of replacements.filter(isChecked)) {
      const { old, version } = replacement;
      const next = answers.get(version) ?? (await this.#tryCreating(replacement, signal));
      answers.set(version, next);
      if (next instanceof ApiError) {
        waits.set(old, describeRefusal(next));
        continue;
      }
      const wait = this.#findLack(workload, replacement, next);
      if (wait === undefined) {
        admitted.push({ old, next, version });
        continue;
      }
      const othersFit = fitsByVersion.get(version) ?? this.#fitsAnyBoard(workload, replacement, next);
      fitsByVersion.set(version, othersFit);
      waits.set(old, { ...wait, ...(othersFit && { othersFit }) });
    }
    return { waits, admitted };
  }

  #findLack(workload: Workload, replacement: Replacement, admitted: Pod): SuccessorWait | undefined {
    const fault = this.#findValuesFault(workload, replacement);
    if (fault !== undefined) return { reason: "ValuesMissing", message: fault };
    const noPlace = this.#explainNoPlace(workload, replacement, admitted);
    return noPlace === undefined ? undefined : { reason: "Unschedulable", message: noPlace };
  }

  /** Whether any online board of a DaemonSet has the values and the room for this successor. */
  #fitsAnyBoard(workload: Workload, replacement: Replacement, admitted: Pod): boolean {
    if (workload.kind !== "DaemonSet") return false;
    const { old } = replacement;
    const moveTo = ({ metadata }: Node) => ({
      ...replacement,
      old: { ...old, spec: { ...old.spec, nodeName: metadata.name } },
    });
    return this.#nodes.cache
      .list()
      .filter((node) => isNodeReady(node) && decidePlacement(workload, node) === "run")
      .some((node) => this.#findLack(workload, moveTo(node), admitted) === undefined);
  }

  /** Creates the successor in a dry run, in which quotas do not count the old pod. */
  async #tryCreating({ old, next }: Replacement, signal: AbortSignal): Promise<Pod | ApiError> {
    const client = this.#client.withQuery({ dryRun: "All", [replacedPodParameter]: old.metadata.name });
    // A StatefulSet's next pod has the name of the old one, which is still taken.
    const name = `${old.metadata.name.slice(0, prefixLengthMax)}-next`;
    try {
      return await client.create(podResource, { ...next, metadata: { ...next.metadata, name } }, signal);
    } catch (error) {
      if (signal.aborted || !(error instanceof ApiError)) throw error;
      return isAlreadyExists(error) ? next : error;
    }
  }

  /** `admitted` has the tolerations, requests and priority that admission adds. Its claims may be those of another pod of a StatefulSet. */
  #explainNoPlace(workload: Workload, { old, next, beside }: Replacement, admitted: Pod): string | undefined {
    const volumes: PersistentVolume[] = [];
    const own = listPerBoardClaims(next);
    for (const { name } of claimsOfPod(next).filter(({ name, isEphemeral }) => !isEphemeral && !own.includes(name))) {
      const claim = this.#claims.cache.get(`${workload.metadata.namespace}/${name}`);
      if (claim === undefined) return `PersistentVolumeClaim ${name} does not exist: create it`;
      const volume = volumeOfClaim(claim, (volumeName) => this.#volumes.cache.get(volumeName));
      if (volume !== undefined) volumes.push(volume);
    }
    if (workload.kind !== "DaemonSet") return explainNoBoard(admitted.spec, volumes, this.#nodes.cache.list());
    // A DaemonSet replaces its pods only on the boards that take them.
    const node = this.#nodes.cache.get(old.spec.nodeName ?? "");
    if (node !== undefined && own.length > 0 && hasFormerFolders(node, workload.metadata.namespace ?? "") === undefined)
      return explainUnknownFolders(node);
    const pods = this.#podsOn(node?.metadata.name ?? "");
    return node && explainNoRoom(old, admitted, node, beside?.(pods) ?? pods);
  }

  /** A revision with stamped values needs their copies, and not the originals. */
  #findValuesFault(workload: Workload, { old, next }: Replacement): string | undefined {
    const record = this.#rollouts.findValuesRecord(workload);
    const annotations = { [podStampAnnotation]: resolvePodStamp(next, record) ?? "" };
    const spec = { ...next.spec, nodeName: old.spec.nodeName };
    return this.#valuesOf({ ...next, metadata: { ...next.metadata, annotations }, spec }).fault;
  }
}

function describeRefusal(refusal: ApiError): SuccessorWait {
  const why = refusal.reason === "Forbidden" ? explainRefusal(refusal) : refusal.message;
  return {
    reason: "PodRefused",
    message: `the new pod would be refused: ${why}: change the pod's template, or the namespace's rules`,
  };
}

/** Lists the pods that announce a version which the workload has left, by an undo or a further change. */
function listStaleAnnouncements(workload: Deployment | StatefulSet, pods: readonly Pod[]): readonly Pod[] {
  const announcing = pods.filter((pod) => announcedVersion(pod) !== undefined && !isTerminating(pod));
  if (announcing.length === 0) return [];
  const current = workload.kind === "Deployment" ? templateVersion(workload.spec.template) : templateHash(workload);
  return announcing.filter((pod) => announcedVersion(pod)?.version !== current);
}
