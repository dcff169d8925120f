/** Carries out one plan for a Project: checks the successors of a turn, and marks, deletes and creates the pods. */

import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive, isPodFinished } from "#api/kinds/pod-state.ts";
import { formatTime } from "#api/meta/time.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { versionOfPod, workedWithAnnotation } from "#api/rules/daemon-set/template-hash.ts";
import type { SuccessorWait } from "#api/rules/successor-wait.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { objectKey } from "#client/object-cache.ts";
import type { BoardTurns } from "#controllers/daemon-set/board-turns.ts";
import type { BoardView } from "#controllers/daemon-set/board-view.ts";
import type { DaemonSetPlan } from "#controllers/daemon-set/plan.ts";
import { writesMax } from "#controllers/pod-writer.ts";
import type { Replacement } from "#controllers/replacement.ts";
import type { SuccessorChecks, SuccessorWaits } from "#controllers/successors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { partsOf, serviceOfPod } from "../../contract/projects/board-copies.ts";
import { findServiceToGiveWayTo } from "../../contract/projects/gives-way.ts";
import { turnOrder } from "../../contract/projects/membership.ts";
import { type Trial, trialAnnotation } from "../../contract/trial.ts";
import { valuesRecord } from "../../contract/values/stamped-copies.ts";
import { patchMetadata } from "../cached-writes.ts";
import type { AnnotationChange } from "../daemon-set/fetch-first.ts";
import type { GatePins } from "../pins/pin-keeper.ts";
import type { UnchangedPods } from "../values/stamped/unchanged-pods.ts";
import { type CopyChanges, describeTurn, planBoard, planJoin } from "./plan-board.ts";
import { buildServicePod, type CopyMarks, planPodMarks } from "./pod-marks.ts";
import type { ProjectGroup, ServiceTarget } from "./project-group.ts";

export interface TurnFacts {
  readonly group: ProjectGroup;
  readonly unchangedPods: UnchangedPods;
  /** The pins of each DaemonSet, by its name. */
  readonly pins: ReadonlyMap<string, GatePins>;
  trialOf(version: string, isPinned: boolean): Trial;
}

export class TurnWriter {
  readonly #context: ControllerContext;
  readonly #turns: BoardTurns;
  readonly #facts: TurnFacts;
  readonly #signal: AbortSignal;
  readonly #parts: ReadonlyMap<string | undefined, readonly Pod[]>;

  constructor(context: ControllerContext, turns: BoardTurns, facts: TurnFacts, signal: AbortSignal) {
    this.#context = context;
    this.#turns = turns;
    this.#facts = facts;
    this.#signal = signal;
    this.#parts = Map.groupBy(facts.group.pods, boardOfPod);
  }

  readonly listArriving = (board: BoardView): readonly ServiceTarget[] =>
    describeTurn(this.#facts.group, board.node, board.target.hash, this.#partsOn(board)).starts;

  /** Checks every pod that the turns of these copies would start. One refusal holds the whole copy. */
  async check(successors: SuccessorChecks, replacements: readonly Replacement[]): Promise<SuccessorWaits> {
    const { group } = this.#facts;
    const deployments = this.#context.informers.for(deploymentResource).cache;
    const all = replacements.flatMap(({ old: copy, version }) => {
      const board = { name: copy.spec.nodeName ?? "" };
      const node = this.#context.informers.for(nodeResource).cache.get(board.name);
      if (node === undefined) return [];
      const { ends, starts } = describeTurn(group, node, version, this.#partsOn(board));
      const marks = {
        project: group.project.metadata.name,
        board: board.name,
        version,
        services: starts,
        trial: {},
        past: undefined,
      };
      const pods = starts.map((service) => this.#buildPod(marks, service, service.name));
      const givesWay = (pod: Pod) =>
        starts.some(({ set }) => objectKey(set) === findServiceToGiveWayTo(pod, deployments));
      const beside = (others: readonly Pod[]) => [
        ...others.filter((pod) => !ends.includes(pod) && !givesWay(pod)),
        ...pods,
      ];
      return starts.flatMap((service, index) => {
        const next = pods[index];
        if (next === undefined) return [];
        // An added service takes the place of a removed one in quotas.
        const { metadata } =
          ends.find((pod) => serviceOfPod(pod) === service.name) ??
          ends.find((pod) => !starts.some(({ name }) => name === serviceOfPod(pod))) ??
          next;
        const old = {
          ...next,
          metadata: { ...next.metadata, name: metadata.name },
          spec: { ...next.spec, nodeName: board.name },
        };
        return { copy, service, replacement: { old, next, version: service.hash, beside } };
      });
    });
    const waits = new Map<Pod, SuccessorWait>();
    for (const [{ set, name }, own] of Map.groupBy(all, ({ service }) => service)) {
      const found = await successors.findRefusals(
        set,
        own.map(({ replacement }) => replacement),
        this.#signal,
      );
      for (const { copy, replacement } of own) {
        const wait = found.get(replacement.old);
        if (wait !== undefined) waits.getOrInsert(copy, { ...wait, message: `for ${name}, ${wait.message}` });
      }
    }
    return waits;
  }

  /** Gives the boards their wanted version if that changes none of their pods. Returns whether there were any. */
  async joinUnchanged(plan: DaemonSetPlan): Promise<boolean> {
    const joins = plan.boards.flatMap((board) => {
      const copy = planJoin(this.#facts.group, { board, parts: this.#partsOn(board) });
      return copy === undefined ? [] : { copy, marks: { ...this.#marksOf(board, copy, plan), past: undefined } };
    });
    await inParallel(joins, writesMax, ({ copy, marks }) => this.#markStaying(copy, marks));
    return joins.length > 0;
  }

  /** Writes the annotations that the gate has planned for copies. A trial is about every pod, and the rest is for the speaker. */
  annotate(changes: readonly AnnotationChange[]): Promise<void> {
    const own = changes.flatMap(({ pod: copy, annotations }) =>
      partsOf(copy).flatMap((pod) => {
        const isShared = (key: string) => (key === trialAnnotation || key === workedWithAnnotation) && isPodActive(pod);
        const changed = Object.entries(annotations).filter(
          ([key, text]) =>
            (pod.metadata.uid === copy.metadata.uid || isShared(key)) &&
            (pod.metadata.annotations?.[key] ?? null) !== text,
        );
        return changed.length === 0 ? [] : { pod, annotations: Object.fromEntries(changed) };
      }),
    );
    return this.#turns.podWriter.annotate(own, this.#signal);
  }

  /** `plan.remove` has the copies whose turn begins. Returns the time until a failed pod may be replaced. */
  async changePods(plan: DaemonSetPlan): Promise<number | undefined> {
    const { group } = this.#facts;
    const { podWriter } = this.#turns;
    const removed = new Set(plan.remove.map(boardOfPod));
    const lacking = new Set(plan.create);
    const waitsMs: number[] = [];
    const changes = plan.boards.map((board) => {
      const parts = this.#partsOn(board);
      const decision = removed.has(board.name) ? "remove" : lacking.has(board.name) ? "create" : undefined;
      const waitMs = parts.some(isPodFinished) ? this.#turns.failedPodWaitMs(group.project, board.name) : 0;
      const planned = planBoard(group, { board, parts, decision, mayRetry: waitMs === 0 });
      if (waitMs > 0) waitsMs.push(waitMs);
      if (decision === undefined && planned.remove?.some(isPodFinished))
        this.#turns.recordFailedPod(group.project, board.name);
      return { ...planned, marks: planned.copy && this.#marksOf(board, planned.copy, plan), parts };
    });
    const marks = changes.flatMap(({ turn, parts }) => {
      if (turn === undefined) return [];
      const text = turnOrder.text({ ends: turn.ends.map(({ metadata }) => metadata.uid ?? "") });
      // A turn that was passed on has left its mark, perhaps on another pod.
      return parts
        .map((pod) => ({ pod, annotations: { [turnOrder.key]: pod === turn.holder ? text : null } }))
        .filter(
          ({ pod, annotations }) => (pod.metadata.annotations?.[turnOrder.key] ?? null) !== annotations[turnOrder.key],
        );
    });
    await podWriter.annotate(marks, this.#signal);
    // The garbage collector removes only the bound pods of boards that no longer exist.
    const boards = new Set(plan.boards.map(({ name }) => name));
    const stray = group.pods.filter(
      (pod) => pod.spec.nodeName === undefined && isPodActive(pod) && !boards.has(boardOfPod(pod) ?? ""),
    );
    for (const [name, pods] of Map.groupBy([...changes.flatMap(({ remove = [] }) => remove), ...stray], serviceOfPod))
      await podWriter.remove(group.members.get(name) ?? group.project, pods, this.#signal);
    const copies = changes.flatMap(({ copy, marks: own }) => (copy && own ? { copy, marks: own } : []));
    await inParallel(copies, writesMax, ({ copy, marks: own }) => this.#markStaying(copy, own));
    await this.#create(
      copies.flatMap(({ copy, marks: own }) => copy.create.map((service) => ({ service, marks: own }))),
    );
    return waitsMs.length === 0 ? undefined : Math.min(...waitsMs);
  }

  /** One service whose pods are refused does not keep the others from theirs. */
  async #create(lacking: readonly { readonly service: ServiceTarget; readonly marks: CopyMarks }[]): Promise<void> {
    const writes = Array.from(
      Map.groupBy(lacking, ({ service }) => service),
      ([{ set }, own]) =>
        this.#turns.podWriter.create(
          set,
          own,
          ({ service, marks }, name) => this.#buildPod(marks, service, name),
          this.#signal,
        ),
    );
    for (const result of await Promise.allSettled(writes)) if (result.status === "rejected") throw result.reason;
  }

  async #markStaying({ staying, endsTurn }: CopyChanges, marks: CopyMarks): Promise<void> {
    const now = formatTime(this.#context.clock.now());
    for (const pod of staying) {
      const own = planPodMarks(marks, pod, endsTurn, now);
      // A pod also stays if its service has changed only in values that its board does not get.
      const service = marks.services.find(({ name, hash }) => name === serviceOfPod(pod) && hash !== versionOfPod(pod));
      const moved =
        service &&
        (await this.#facts.unchangedPods.prepareMove(
          pod,
          service.set.spec.template,
          service.hash,
          valuesRecord.read(service.set).value,
          this.#signal,
        ));
      if (own === undefined && moved === undefined) continue;
      const metadata = {
        uid: pod.metadata.uid,
        labels: { ...own?.labels, ...moved?.labels },
        annotations: { ...own?.annotations, ...moved?.annotations },
      };
      await patchMetadata(this.#context, podResource, pod, metadata, this.#signal);
    }
  }

  #buildPod(marks: CopyMarks, service: ServiceTarget, name: string): Pod {
    const pod = buildServicePod(marks, service, name);
    return this.#facts.pins.get(service.name)?.completePod(pod) ?? pod;
  }

  #marksOf({ name, target }: BoardView, { version, services }: CopyChanges, { pasts }: DaemonSetPlan): CopyMarks {
    const { group, trialOf } = this.#facts;
    return {
      project: group.project.metadata.name,
      board: name,
      version,
      services,
      trial: trialOf(version, target.isPinned),
      past: pasts.get(name),
    };
  }

  #partsOn({ name }: Pick<BoardView, "name">): readonly Pod[] {
    return this.#parts.get(name) ?? [];
  }
}
