/** Writes a Project's revisions, and keeps its DaemonSets' own revisions, values and pins in step with them. */

import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { type DaemonSet, daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { pinnedBoards, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { hashLabel, templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { nameRevisionManager } from "#api/rules/revision-record.ts";
import { objectKey } from "#client/object-cache.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { shortestWaitMs } from "#controllers/earliest.ts";
import { writesMax } from "#controllers/pod-writer.ts";
import { RevisionKeeper } from "#controllers/revision-keeper.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { approvedAnnotation } from "../../contract/annotations.ts";
import { formatBoardPins } from "../../contract/pins/pins-patch.ts";
import { projectVersionOf } from "../../contract/projects/board-copies.ts";
import { projectVersionLabel } from "../../contract/projects/membership.ts";
import { projectResource } from "../../contract/projects/project.ts";
import {
  listGlobalServices,
  listUnappliedServices,
  type ProjectRevision,
  readProjectRevision,
} from "../../contract/projects/revisions.ts";
import { type RolloutStatus, rolloutStateResource } from "../../contract/rollout-state.ts";
import { valuesRecord } from "../../contract/values/stamped-copies.ts";
import { annotateObject, patchMetadata, updateObject } from "../cached-writes.ts";
import type { RolloutTools } from "../stages/rollout-driver.ts";
import { StateWriter } from "../stages/state-writer.ts";
import type { Course } from "../values/stamped/choose-groups.ts";
import { differsOnlyInStamp } from "../values/stamped/choose-values.ts";
import type { StampedWorkload, StamperResult } from "../values/stamped/values-stamper.ts";
import {
  buildRevision,
  type Candidate,
  describeCurrent,
  findCurrentRevision,
  findSameRevision,
  identifyCandidate,
  isAppliedSince,
  isUnlabelled,
  listAppliedMembers,
  listSurplusRevisions,
  planAdoptedStatus,
  planAdoptions,
  readCandidate,
} from "./plan-revision.ts";
import type { ProjectGroup } from "./project-group.ts";
import { memberView } from "./project-view.ts";

/** Changes outside an apply become one revision if they follow each other within this time. */
const restMs = 2_000;

/** `written`: the group is outdated, and the write has queued the next reconcile. A number is the time until the next try. */
export type Progress = "written" | number | undefined;

export class RevisionMaker {
  readonly #tools: RolloutTools;
  readonly #keeper: RevisionKeeper<DaemonSet>;
  /** The change that each Project waits with, by its key. */
  readonly #resting = new Map<string, { readonly identity: string; readonly untilMs: number }>();

  constructor(tools: RolloutTools) {
    this.#tools = tools;
    this.#keeper = new RevisionKeeper(tools.context, daemonSetResource, hashLabel);
  }

  forget(key: string): void {
    this.#resting.delete(key);
  }

  /** Takes over what the DaemonSets had before the Project: their values, pins and pods. No pod restarts. */
  async adopt(group: ProjectGroup, signal: AbortSignal): Promise<Progress> {
    const { context } = this.#tools;
    const { project } = group;
    const adoptions = project.spec.current === undefined || group.pods.some(isUnlabelled) ? planAdoptions(group) : [];
    if (adoptions.length === 0) return this.#adoptStates(group, signal);
    const { applied, replicated, services: appliedServices } = this.#readCandidate(group);
    const pins = new Map(readBoardPins(project));
    const adopted = [];
    for (const { services, pods, pins: own } of adoptions) {
      const isSame = (other: readonly object[]) => canonicalJson(other) === canonicalJson(services);
      const revision = group.revisions.find(({ template }) => isSame(listGlobalServices(template)));
      if (revision === undefined) {
        // Only what the last apply has made can be described by it.
        const isApplied = isSame(appliedServices) && this.#isApplied(group);
        const listed = services.map(({ name }) => ({ kind: "DaemonSet" as const, name, digest: "adopted" }));
        const record = isApplied
          ? applied
          : { services: [...listed, ...applied.services.filter(({ kind }) => kind !== "DaemonSet")] };
        await this.#create(group, { applied: record, replicated, services }, undefined, signal);
        return "written";
      }
      adopted.push({ revision, pods });
      for (const [board, pin] of own) pins.getOrInsert(board, { ...pin, version: revision.version });
    }
    const usual = adopted.at(-1)?.revision;
    // A leader without Projects may have rolled out another apply since. The boards must not return to the one before.
    const isOutdated = !this.#isApplied(group) && group.pods.filter(isUnlabelled).length > group.pods.length / 2;
    if ((project.spec.current === undefined || isOutdated) && usual !== undefined) {
      const text = formatBoardPins(pins);
      const annotations = { ...project.metadata.annotations, ...(text !== undefined && { [pinnedBoards.key]: text }) };
      const spec = { ...project.spec, current: describeCurrent(group, usual) };
      await updateObject(
        context,
        projectResource,
        { ...project, metadata: { ...project.metadata, annotations }, spec },
        signal,
      );
    }
    const labelled = adopted.flatMap(({ revision, pods }) => pods.map((pod) => ({ pod, version: revision.version })));
    await inParallel(labelled, writesMax, ({ pod, version }) => {
      const labels = { [podProjectLabel]: project.metadata.name, [projectVersionLabel]: version };
      return patchMetadata(context, podResource, pod, { labels }, signal);
    });
    return "written";
  }

  /** Makes the workloads' templates and values the current revision, once an apply is complete. */
  async follow(group: ProjectGroup, status: RolloutStatus | undefined, signal: AbortSignal): Promise<Progress> {
    if (!this.#isApplied(group)) return undefined;
    const { context } = this.#tools;
    const current = findCurrentRevision(group);
    const stamped = await this.#stampValues(group, current, status, signal);
    if (stamped.isPending) return stamped.recheckMs ?? "written";
    const candidate = this.#readCandidate(group);
    const known = findSameRevision(group, candidate);
    const isApply = isAppliedSince(group, current);
    const waitMs = this.#restsForMs(group, known === current || isApply ? undefined : candidate);
    if (waitMs > 0) return waitMs;
    const isInUse = (set: DaemonSet) => (stored: ApiObject) =>
      group.revisions.some(
        ({ version }) => group.findService(version, set.metadata.name)?.hash === versionOfPod(stored),
      );
    for (const set of listAppliedMembers(group))
      await this.#keeper.syncRevisions(set, templateHash(set), isInUse(set), signal);
    const replicated = candidate.replicated.find(
      ({ name, version }) => !current?.replicated.some((each) => each.name === name && each.version === version),
    );
    const changed =
      listAppliedMembers(group).find(
        (set) => group.findService(current?.version, set.metadata.name)?.hash !== templateHash(set),
      ) ??
      (replicated && this.#findDeployment(group, replicated.name));
    // The description is that of the last apply, and so not of a later change.
    const { description: _, ...undescribed } = candidate.applied;
    const revision =
      known ??
      (await this.#create(
        group,
        isApply ? candidate : { ...candidate, applied: undescribed },
        isApply ? group.project : changed,
        signal,
      ));
    const { project } = group;
    const next = describeCurrent(group, revision);
    if (canonicalJson(next) === canonicalJson(project.spec.current ?? {})) return stamped.recheckMs;
    await updateObject(context, projectResource, { ...project, spec: { ...project.spec, current: next } }, signal);
    return "written";
  }

  /** Copies the Project's pins to its DaemonSets, and deletes the revisions that nothing needs. */
  async tidy(group: ProjectGroup, status: RolloutStatus | undefined, signal: AbortSignal): Promise<void> {
    const { context } = this.#tools;
    const pins = readBoardPins(group.project);
    for (const [name, set] of group.members) {
      const present = readBoardPins(set);
      const wanted = Array.from(pins).flatMap(([board, { version, since }]) => {
        const own = present.get(board);
        const hash = group.findRevision(version) === undefined ? own?.version : group.findService(version, name)?.hash;
        // The time of a pin names the values that it keeps.
        return hash === undefined ? [] : [[board, own?.version === hash ? own : { version: hash, since }] as const];
      });
      if (wanted.length === present.size && wanted.every(([board, pin]) => present.get(board) === pin)) continue;
      const text = formatBoardPins(new Map(wanted)) ?? null;
      await annotateObject(context, daemonSetResource, set, { [pinnedBoards.key]: text }, signal);
    }
    const needed = new Set([
      ...group.pods.map(projectVersionOf),
      ...pins.values().map(({ version }) => version),
      ...(group.project.status.boards?.changing?.map(({ workedWith }) => workedWith) ?? []),
      ...[status?.good, status?.earlier, ...(status?.failures?.map(({ returnsTo }) => returnsTo) ?? [])],
    ]);
    for (const { object } of listSurplusRevisions(group, needed))
      await context.client.remove(controllerRevisionResource, object, {}, signal);
  }

  /** Replaces the DaemonSets' own RolloutStates. The records of their values move first, because the Project's state permits turns. */
  async #adoptStates(group: ProjectGroup, signal: AbortSignal): Promise<Progress> {
    const { context, rollouts } = this.#tools;
    const own = Array.from(group.members.values()).flatMap((set) => {
      const state = rollouts.findState(set);
      return state !== undefined && controllerOf(state)?.uid === set.metadata.uid ? { set, state } : [];
    });
    if (own.length === 0) return undefined;
    for (const { set, state } of own) {
      const record = state.metadata.annotations?.[valuesRecord.key];
      if (record !== undefined)
        await annotateObject(context, daemonSetResource, set, { [valuesRecord.key]: record }, signal);
    }
    const status = planAdoptedStatus(group, new Map(own.map(({ set, state }) => [set.metadata.name, state.status])));
    if (status !== undefined && rollouts.findState(group.project) === undefined)
      await new StateWriter(context).write(group.project, undefined, status, signal);
    for (const { state } of own) {
      await context.client.remove(rolloutStateResource, state, {}, signal);
      await waitForDeletion(context.informers.for(rolloutStateResource), objectKey(state), state.metadata.uid, signal);
    }
    return "written";
  }

  #isApplied(group: ProjectGroup): boolean {
    const find = (kind: string, name: string) =>
      kind === "DaemonSet" ? group.members.get(name) : this.#findDeployment(group, name);
    return listUnappliedServices(group.project, find).length === 0;
  }

  #findDeployment({ project }: ProjectGroup, name: string) {
    return this.#tools.context.informers.for(deploymentResource).cache.get(`${project.metadata.namespace}/${name}`);
  }

  #readCandidate(group: ProjectGroup): Candidate {
    const listed = group.project.spec.services.filter(({ kind }) => kind === "Deployment");
    return readCandidate(
      group,
      listed.flatMap(({ name }) => this.#findDeployment(group, name) ?? []),
    );
  }

  /** Turns changed values into changed templates. */
  async #stampValues(
    group: ProjectGroup,
    current: ProjectRevision | undefined,
    status: RolloutStatus | undefined,
    signal: AbortSignal,
  ): Promise<StamperResult> {
    const { context, stamper } = this.#tools;
    const toTemplates = (sets: readonly DaemonSet[]) =>
      new Map(sets.map(({ metadata, spec }) => [metadata.name, spec.template]));
    const findTemplates = (version: string | undefined) => {
      const services = group.listServices(version);
      return services && toTemplates(services.map(({ set }) => set));
    };
    const course: Course = {
      status,
      approved: group.project.metadata.annotations?.[approvedAnnotation],
      hasNewCode: listAppliedMembers(group).some((set) => {
        const { version, revisions } = memberView(group, set);
        const isKnown = revisions.some((each) => each.version === version);
        return !isKnown && !revisions.some((each) => differsOnlyInStamp(each.template(), set.spec.template));
      }),
      readTemplates: () => ({
        now: toTemplates(listAppliedMembers(group)),
        tested: findTemplates(status?.version),
        good: findTemplates(status?.good),
      }),
    };
    // A removed service follows too. After an undo it would otherwise take a change for new that its siblings have given up.
    const results = await Promise.all(
      group.members.values().map((set) => {
        const hashIn = (version: string | undefined) => group.findService(version, set.metadata.name)?.hash;
        const stamped: StampedWorkload = {
          workload: set,
          view: memberView(group, set),
          status: { version: hashIn(current?.version) ?? templateHash(set), good: hashIn(status?.good) },
          course,
          record: valuesRecord.read(set).value,
          recordHolder: set,
          update: (changes, author) =>
            updateObject(context, daemonSetResource, { ...set, ...changes } as DaemonSet, signal, author),
        };
        return stamper.sync(stamped, signal);
      }),
    );
    const recheckMs = shortestWaitMs(results.map((result) => result.recheckMs));
    return { isPending: results.some(({ isPending }) => isPending), ...(recheckMs !== undefined && { recheckMs }) };
  }

  #restsForMs({ project }: ProjectGroup, change: Candidate | undefined): number {
    const key = objectKey(project);
    if (change === undefined) {
      this.forget(key);
      return 0;
    }
    const identity = identifyCandidate(change);
    const nowMs = this.#tools.context.clock.monotonicMs();
    if (this.#resting.get(key)?.identity !== identity) this.#resting.set(key, { identity, untilMs: nowMs + restMs });
    return (this.#resting.get(key)?.untilMs ?? nowMs) - nowMs;
  }

  /** `changed` is the object whose last writer is the revision's author. */
  async #create(
    group: ProjectGroup,
    candidate: Candidate,
    changed: ApiObject | undefined,
    signal: AbortSignal,
  ): Promise<ProjectRevision> {
    const { client, informers } = this.#tools.context;
    const revision = buildRevision(group, candidate);
    const fieldManager = nameRevisionManager(
      { metadata: changed?.metadata ?? {}, spec: { template: {} } },
      revision.revision,
      undefined,
    );
    const written = await client.withQuery({ fieldManager }).create(controllerRevisionResource, revision, signal);
    await informers.for(controllerRevisionResource).whenCaughtUp(written.metadata.resourceVersion, signal);
    return readProjectRevision(written);
  }
}
