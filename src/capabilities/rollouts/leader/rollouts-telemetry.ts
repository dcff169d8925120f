/** Adds Projects, and the stages, steps and outcome of a rollout, to the topics. Reports failed versions and waiting stages. */

import { controllerRevisionResource } from "#api/kinds/apps/controller-revision.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { podProjectLabel } from "#api/rules/applications/application-ref.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { objectKey } from "#client/object-cache.ts";
import { indexByControllerUid } from "#controllers/indexes.ts";
import type { TelemetryTopic } from "#protocol/telemetry/topics.ts";
import type { RolloutTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import type { Findings } from "#telemetry/attention/trouble.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import type { DaemonSetView, FleetBoards, TargetBoards } from "#telemetry/topics/daemon-set.ts";
import { namespacedName } from "#telemetry/topics/topic-of.ts";
import type { Application } from "#telemetry/verdicts/application.ts";
import { pausedAnnotation, readBooleanAnnotation, rollbackWarnings, seenAnnotation } from "../contract/annotations.ts";
import { boardSteps, markLeftBehind } from "../contract/board-steps.ts";
import { findMainFailure } from "../contract/failure-text.ts";
import { listLeftBehind } from "../contract/left-behind.ts";
import { listBoardCopies, readBrokenServices } from "../contract/projects/board-copies.ts";
import { listProjectKeys } from "../contract/projects/membership.ts";
import { type Project, projectResource } from "../contract/projects/project.ts";
import {
  listGlobalServices,
  listUnappliedServices,
  projectAsSet,
  readProjectRevision,
  sortRevisions,
} from "../contract/projects/revisions.ts";
import { type RolloutStatus, rolloutStateResource, type StageStatus } from "../contract/rollout-state.ts";
import { findRolloutState } from "./find-rollout-state.ts";
import { describeProject, listMemberSteps, type ProjectView } from "./project-views.ts";
import { findApplyTrouble, findApprovalTrouble, findPinTrouble, findRolloutTrouble } from "./staging-trouble.ts";

export const rolloutsTelemetry: TelemetryExtension = ({ follow }) => {
  const states = follow(rolloutStateResource, listOwnerTopics);
  const projects = follow(projectResource, ({ metadata }) => listProjectTopics(namespacedName(metadata)));
  const revisionsOf = follow(controllerRevisionResource, listOwnerTopics).indexBy(indexByControllerUid);
  const workloads = { DaemonSet: follow(daemonSetResource), Deployment: follow(deploymentResource) };
  const membersOf = workloads.DaemonSet.indexBy(listProjectKeys);
  const podsOf = follow(podResource, ({ metadata }) => {
    const name = metadata.labels?.[podProjectLabel];
    return name === undefined ? [] : listProjectTopics(namespacedName({ ...metadata, name }));
  }).indexBy(indexByControllerUid);
  /** By the list of boards, which is new for each moment. A Project's services all ask for the same view. */
  const views = new WeakMap<FleetBoards["nodes"], Map<Project, ProjectView>>();

  function listOwnerTopics(object: ApiObject): TelemetryTopic[] {
    const { kind = "", name = "" } = controllerOf(object) ?? {};
    const place = namespacedName({ ...object.metadata, name });
    if (kind === "Project") return listProjectTopics(place);
    return name === "" ? [] : [{ about: "workload", resource: `${kind.toLowerCase()}s`, ...place }];
  }

  function listProjectTopics(place: { readonly namespace: string; readonly name: string }): TelemetryTopic[] {
    const members = membersOf.get(`${place.namespace}/${place.name}`).map(({ metadata }) => namespacedName(metadata));
    return [
      { about: "workload", resource: "projects", ...place },
      ...members.map((member) => ({ about: "workload", resource: "daemonsets", ...member }) as const),
    ];
  }

  function findProjectOf(workload: ApiObject): Project | undefined {
    const project = workload.kind === "DaemonSet" ? projects.get(listProjectKeys(workload)[0] ?? "") : undefined;
    return project?.spec.current && project;
  }

  function readView(project: Project | undefined, boards: FleetBoards): ProjectView | undefined {
    const set = project && projectAsSet(project);
    if (project === undefined || set === undefined) return undefined;
    return views
      .getOrInsertComputed(boards.nodes, () => new Map())
      .getOrInsertComputed(project, () => {
        const members = membersOf
          .get(objectKey(project))
          .map((set) => ({ set, pods: podsOf.get(set.metadata.uid ?? "") }));
        const copies = listBoardCopies(
          members.flatMap(({ pods }) => pods),
          readBrokenServices(project),
        );
        const revisions = sortRevisions(project, revisionsOf.get(project.metadata.uid ?? "")).map(readProjectRevision);
        const status = findRolloutState(states, project)?.status;
        const steps = members.length === 0 ? [] : listSteps({ ...boards, set, pods: copies }, status);
        return { ...boards, project, set, revisions, members, copies, steps };
      });
  }

  function findTroubles(found: Findings, application: Application): void {
    const { namespace, resource, name } = application;
    const status = findRolloutState(states, application)?.status;
    if (status === undefined || (findOutcome(application, status)?.seen === true && status.phase === "Undone")) return;
    found.add(`version.${namespace}.${resource}.${name}`, findRolloutTrouble(application, status));
    if (status.approval !== undefined) found.add(...findApprovalTrouble(application, status.approval));
  }

  function findPinTroubles(found: Findings, project: Project): void {
    const { namespace, uid = "" } = project.metadata;
    const gaps = Array.from(readBoardPins(project)).flatMap(([board, { version }]) => {
      const stored = revisionsOf.get(uid).find((each) => versionOfPod(each) === version);
      const services = stored === undefined ? [] : listGlobalServices(readProjectRevision(stored).template);
      return services.flatMap(({ name }) => (workloads.DaemonSet.get(`${namespace}/${name}`) ? [] : { board, name }));
    });
    const list = (field: "board" | "name") => [...new Set(gaps.map((gap) => gap[field]))].sort();
    if (gaps.length > 0) found.add(...findPinTrouble(project, list("board"), list("name")));
  }

  return {
    listProjects: () => projects.values(),
    describeProject(key, boards) {
      const view = readView(projects.get(key), boards);
      return view && describeProject(view);
    },
    boardSteps(view) {
      const whole = readView(findProjectOf(view.set), view);
      return whole ? listMemberSteps(whole, view.set) : listSteps(view, findRolloutState(states, view.set)?.status);
    },
    rolloutFields(workload) {
      const project = findProjectOf(workload);
      const steered = project ?? workload;
      const status = findRolloutState(states, steered)?.status;
      return {
        ...(project && { project: project.metadata.name }),
        ...(status && { staging: describeStaging(steered, status), outcome: findOutcome(steered, status) }),
      };
    },
    findInApplication(found, application) {
      if (application.rollout.project === undefined) findTroubles(found, application);
    },
    findInFleet(found, view) {
      for (const project of view.projects ?? []) findTroubles(found, project);
      for (const project of projects.values()) {
        const { metadata, spec } = project;
        if (isTerminating(project)) continue;
        findPinTroubles(found, project);
        if (!spec.services.some(({ kind }) => kind === "DaemonSet")) continue;
        const unapplied = listUnappliedServices(project, (kind, name) =>
          workloads[kind].get(`${metadata.namespace}/${name}`),
        );
        if (unapplied.length > 0) found.addFrom(...findApplyTrouble(project, unapplied));
      }
    },
  };
};

function listSteps(view: DaemonSetView, status: RolloutStatus | undefined): TargetBoards {
  const behind = listLeftBehind({ ...view, failures: status?.failures });
  const begun = listBegunStages(status) ?? [];
  const stageOf = new Map(begun.flatMap(({ name, members = [] }) => members.map((board) => [board, name])));
  return markLeftBehind(boardSteps({ ...view, status }), behind).map((step) => {
    const stage = stageOf.get(step.node);
    return stage === undefined ? step : { ...step, stage };
  });
}

function describeStaging(workload: ApiObject, status: RolloutStatus): RolloutTelemetry["staging"] {
  const { phase, stages, message, approval } = status;
  const paused = readBooleanAnnotation(workload, pausedAnnotation) || undefined;
  const begun = listBegunStages(status)?.map(({ name, passed = false }) => ({ name, passed }));
  return { phase, stage: stages?.at(-1)?.name, stages: begun, message, approval, paused };
}

/** Undefined while a version is on its way, and for a first version that works. */
function findOutcome(workload: Pick<ApiObject, "metadata">, status: RolloutStatus): RolloutTelemetry["outcome"] {
  const { phase, version, attempt, earlier, undoing, message } = status;
  const id = `${version}.${attempt}`;
  const failed = { id, revision: findMainFailure(status)?.revision || undefined, message, seen: false };
  if (undoing !== undefined) return { result: "Undoing", ...failed, message: undoing };
  if (phase === "Stopped") return { result: phase, ...failed };
  // A user acknowledges a rollback by removing the annotation `bramble.io/undone`.
  if (phase === "Undone") return { result: phase, ...failed, seen: rollbackWarnings(workload).length === 0 };
  if (phase !== "Complete" || earlier === undefined) return undefined;
  return { result: "Succeeded", id, seen: workload.metadata.annotations?.[seenAnnotation] === id };
}

/** Undefined for the first version and for the good one, which reach all boards without stages. */
function listBegunStages(status: RolloutStatus | undefined): readonly StageStatus[] | undefined {
  return status?.good === undefined || status.good === status.version ? undefined : (status.stages ?? []);
}
