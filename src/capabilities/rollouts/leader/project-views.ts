/** Describes a Project for its topic, as one workload whose pods are its boards' copies. Pure. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { withoutRetiredSelector } from "#previous-release/contract/retired-selector.ts";
import { nameImages, nameRevision } from "#protocol/telemetry/describe-versions.ts";
import { compareRunning, countBoards, findPodVersion } from "#protocol/telemetry/running-versions.ts";
import type { RevisionTelemetry, RunningVersion } from "#protocol/telemetry/workload-telemetry.ts";
import type { Described } from "#telemetry/applications.ts";
import { daemonSetTelemetry, type FleetBoards, isStoppedSet, type TargetBoards } from "#telemetry/topics/daemon-set.ts";
import { imagesOf } from "#telemetry/topics/workload.ts";
import { compareServices, findReplacedRevision } from "../contract/history/project-history.ts";
import type { ProjectCopy } from "../contract/projects/board-copies.ts";
import { copyMark } from "../contract/projects/membership.ts";
import type { Project } from "../contract/projects/project.ts";
import { listGlobalServices, type ProjectRevision } from "../contract/projects/revisions.ts";

export interface ProjectView extends FleetBoards {
  readonly project: Project;
  /** The Project as a DaemonSet. */
  readonly set: DaemonSet;
  /** The one to show for a version comes first. */
  readonly revisions: readonly ProjectRevision[];
  readonly members: readonly { readonly set: DaemonSet; readonly pods: readonly Pod[] }[];
  readonly copies: readonly ProjectCopy[];
  readonly steps: TargetBoards;
}

export function describeProject(view: ProjectView): Described {
  const { project, set, revisions, members, copies, steps } = view;
  const current = revisions.find(({ number }) => number === project.spec.current?.revision);
  const versions = countRevisions(view);
  const numbers = new Map(versions.flatMap(({ on, revision }) => Array.from(on, (board) => [board, revision])));
  const targets = steps.map((step) => ({ ...step, revision: numbers.get(step.node) }));
  const { boards, ...figures } = daemonSetTelemetry({ ...view, pods: copies }, targets);
  const hasBoards = members.length > 0;
  return {
    object: { ...project, metadata: set.metadata },
    template: set.spec.template,
    pods: members.flatMap(({ pods }) => pods),
    copies,
    services: members.map(({ set, pods }) => ({ podLabels: set.spec.template.metadata.labels ?? {}, pods })),
    isStopped: hasBoards && members.every(({ set }) => isStoppedSet(set)),
    canUndo: revisions.length > 1,
    versions: hasBoards ? versions.map(({ on: _, ...version }) => version) : undefined,
    rollout: { ...figures, ...(hasBoards && { boards }), revision: current && describeRevision(current, revisions) },
  };
}

/** Lists the Project's steps on the boards whose revision has the service, or will have it. */
export function listMemberSteps(
  { set, revisions, copies, steps, nodes }: ProjectView,
  member: DaemonSet,
): TargetBoards {
  const { name } = member.metadata;
  const pins = readBoardPins(set);
  const having = new Set(
    copies.flatMap((copy) => (copyMark.read(copy).value?.services.includes(name) ? (copy.spec.nodeName ?? []) : [])),
  );
  const placed = new Set(
    nodes.flatMap((node) =>
      decidePlacement(withoutRetiredSelector(member), node) === "run" ? node.metadata.name : [],
    ),
  );
  const isWanted = (board: string) => {
    const pinned = revisions.find(({ version }) => version === pins.get(board)?.version);
    return listGlobalServices((pinned ?? set.spec).template).some((service) => service.name === name);
  };
  return steps.filter(({ node }) => having.has(node) || (placed.has(node) && isWanted(node)));
}

function countRevisions(view: ProjectView): (RunningVersion & { readonly on: ReadonlySet<string> })[] {
  const { set, revisions, copies, nodes, isAway } = view;
  const away = new Set(nodes.filter(isAway).map(({ metadata }) => metadata.name));
  const facts = {
    currentHash: templateHash(set),
    pins: readBoardPins(set),
    isOffline: (board: string) => away.has(board),
  };
  const started = copies.filter(({ parts }) => parts.some((pod) => findPodVersion(pod) !== undefined));
  return Array.from(Map.groupBy(started, versionOfPod), ([hash, own]) => {
    const revision = revisions.find(({ version }) => version === hash);
    const on = new Set(own.map(({ spec }) => spec.nodeName ?? ""));
    const images = imagesOf((revision?.template ?? own[0] ?? set.spec.template).spec);
    const name = revision === undefined ? nameImages(images) : describeRevision(revision, revisions).name;
    return { name, revision: revision?.number, hash, images, builds: [], ...countBoards(hash, on, facts), on };
  }).sort(compareRunning);
}

function describeRevision(revision: ProjectRevision, all: readonly ProjectRevision[]): RevisionTelemetry {
  const { number, applied, template } = revision;
  const before = findReplacedRevision(
    all.toSorted((one, other) => one.number - other.number),
    revision,
  );
  const earlier = before === undefined ? [] : imagesOf(before.template.spec);
  const images = imagesOf(template.spec).filter((image) => !earlier.includes(image));
  return {
    number,
    name: nameRevision(number, applied.description, images),
    description: applied.description,
    changed: before === undefined ? [] : Object.values(compareServices(before, revision)).flat().sort(),
  };
}
