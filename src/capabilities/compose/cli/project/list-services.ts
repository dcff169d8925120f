/** `bramble compose ls` and `ps`. */

import { z } from "zod";
import { type Pod, podStatusText } from "#api/kinds/pod.ts";
import { containersKeptCondition, stoppedByOrder } from "#api/kinds/pod-disruption.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { formatAge } from "#api/printing.ts";
import { findPinOfPod, readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { dependencyWaitReason } from "#api/rules/pod-health.ts";
import { readWorkloadState } from "#api/rules/workload-state.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { podTargets } from "#api/services/pod-targets.ts";
import { findProjectOf, readStoredRevisions } from "#capabilities/rollouts/contract/history/read-history.ts";
import { findRevisionOfVersion } from "#capabilities/rollouts/contract/pins/choose-revisions.ts";
import { projectVersionOf } from "#capabilities/rollouts/contract/projects/board-copies.ts";
import { listFacts } from "#cli/answer.ts";
import { readOverview } from "#cli/objects/get-applications.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { textTable } from "#cli/output.ts";
import { ownValue } from "#lib/own-value.ts";
import { appNameLabel, projectLabel } from "../../contract/annotations.ts";
import { ignoreForbidden, listKind } from "../../contract/apply/live-objects.ts";
import { findAppliedFile } from "../../contract/same-name.ts";
import { type DataWorkload, isActive, parseWorkloads, readMainService } from "../../contract/workload-data.ts";
import type { ComposeActions } from "../compose-options.ts";
import {
  chooseWorkloads,
  findProject,
  isChosen,
  isPodOf,
  type LiveProject,
  listPods,
  listProjects,
  type ProjectChoice,
} from "./find-project.ts";

interface ListFlags extends ProjectChoice {
  readonly all?: boolean;
  readonly quiet?: boolean;
  readonly services?: boolean;
  readonly status?: string;
  readonly filter?: string;
  readonly format?: "table" | "json";
}

export async function printProjects(session: ObjectSession, flags: ListFlags): Promise<void> {
  const projects = (await listProjects(session, flags.namespace)).filter(
    ({ name, objects }) => name.includes(flags.filter ?? "") && (flags.all || parseWorkloads(objects).some(isActive)),
  );
  const rows = projects.map(describeProject);
  if (flags.quiet)
    printNames(
      session,
      rows.map(({ Name }) => Name),
    );
  else if (flags.format === "json") session.io.verbatim.out(`${JSON.stringify(rows)}\n`);
  else
    await session.io.show({
      text: textTable([["NAME", "NAMESPACE", "STATUS", "CONFIG FILES"], ...rows.map(Object.values)]),
      items: listFacts(projects, "name", "namespace", {
        running: (project) => countContainers(project, "running"),
        starting: (project) => countContainers(project, "starting"),
        exited: (project) => countContainers(project, "exited"),
        configFiles: (project) => describeProject(project).ConfigFiles,
      }),
    });
}

const projectStates = {
  ready: "running",
  starting: "starting",
  stopped: "exited",
  completed: "exited",
  failed: "exited",
};

function countContainers({ objects }: LiveProject, state: string): number {
  const workloads = parseWorkloads(objects).filter(({ object }) => projectStates[readWorkloadState(object)] === state);
  return workloads.flatMap(({ containers }) => containers).length;
}

/** The keys of this row, and those of a container's, are the keys of Docker Compose's JSON. */
function describeProject(project: LiveProject) {
  const { name, namespace, key, objects } = project;
  const workloads = parseWorkloads(objects);
  const states = new Set(workloads.map(({ object }) => projectStates[readWorkloadState(object)]));
  const counts = Array.from(states, (state) => `${state}(${countContainers(project, state)})`);
  const source = workloads[0]?.object.metadata.annotations?.[sourceAnnotation];
  return {
    Name: name,
    Namespace: namespace,
    Status: counts.sort().join(", ") || "down",
    ConfigFiles: source === undefined ? (findAppliedFile(key, objects) ?? "") : `ManifestSource ${source}`,
  };
}

export async function printContainers(
  session: ObjectSession,
  flags: ListFlags,
  actions: ComposeActions,
): Promise<void> {
  const { io } = session;
  const project = await findProject(session, flags, actions);
  const isDown = parseWorkloads(project.objects).length === 0;
  if (isDown) io.err(`The project ${project.name} has no services: see \`bramble compose ls\`\n`);
  const workloads = isDown ? [] : chooseWorkloads(project, flags.names);
  const pods = await listPods(session, workloads);
  for (const { metadata, status } of flags.quiet || flags.services ? [] : pods) {
    const loss = findCondition(status.conditions, containersKeptCondition);
    if (loss !== undefined) io.err(`Warning: ${metadata.name}: ${loss.message}\n`);
  }
  const services = await ignoreForbidden(
    listKind(session, "Service", project.namespace, `${projectLabel}=${project.key}`),
  );
  const offline = pods.length === 0 ? new Set<string>() : await listOfflineBoards(session, project.namespace);
  const state = flags.status ?? flags.filter;
  const revisions = await readRevisionsOfPods(session, workloads, pods);
  const rows = workloads
    .flatMap((workload) => describeContainers(workload, pods, services ?? [], io.nowMs()))
    .map((row) => ({ ...row, Revision: revisions.get(row.Name) }))
    .map((row) => (offline.has(row.Board) && row.State !== "exited" ? { ...row, ...describeUnknown(row) } : row))
    .map((row) =>
      row.PinnedSince ? { ...row, Status: `${row.Status}, pinned for ${formatAge(row.PinnedSince, io.nowMs())}` } : row,
    )
    .filter(({ Service }) => isChosen(Service, flags.names))
    .filter(({ State }) => (state === undefined ? flags.all || State !== "exited" : State === state));
  const ofGlobal = revisions.size > 0 ? (["Revision"] as const) : [];
  const columns = ["Name", "Image", "Service", "Status", "Board", ...ofGlobal, "Ports"] as const;
  if (flags.services || flags.quiet)
    printNames(
      session,
      rows.map((row) => (flags.services ? row.Service : row.Name)),
    );
  else if (flags.format === "json") io.verbatim.out(rows.map((row) => `${JSON.stringify(row)}\n`).join(""));
  else
    await io.show({
      text: textTable([
        columns.map((column) => column.toUpperCase()),
        ...rows.map((row) => columns.map((column) => `${row[column] ?? ""}`)),
      ]),
      items: listContainerFacts(rows, pods),
    });
}

type ContainerRow = ReturnType<typeof describeContainers>[number] & { readonly Revision: number | undefined };

function listContainerFacts(rows: readonly ContainerRow[], pods: readonly Pod[]) {
  const byName = new Map(pods.map((pod) => [pod.metadata.name, pod.status.containerStatuses]));
  const findStatus = ({ Name, Service, State }: ContainerRow) =>
    State === "unknown" ? undefined : byName.get(Name)?.find(({ name }) => name === Service);
  return listFacts(rows, {
    name: ({ Name }) => Name || undefined,
    image: ({ Image }) => Image,
    service: ({ Service }) => Service,
    state: ({ State }) => State,
    status: ({ Status }) => Status,
    isReady: (row) => findStatus(row)?.ready,
    startedAt: (row) => findStatus(row)?.state?.running?.startedAt,
    exitCode: (row) => findStatus(row)?.state?.terminated?.exitCode,
    board: ({ Board }) => Board || undefined,
    revision: ({ Revision }) => Revision,
    pinnedSince: ({ PinnedSince }) => PinnedSince,
    ports: ({ Ports }) => Ports,
  });
}

/** Returns the revision that each pod's board runs, by the names of the pods of global services. */
async function readRevisionsOfPods(
  { quietRequest }: ObjectSession,
  [workload]: readonly DataWorkload[],
  pods: readonly Pod[],
): Promise<ReadonlyMap<string, number | undefined>> {
  const global = pods.filter(projectVersionOf);
  const project = workload && global.length > 0 && (await findProjectOf(quietRequest, workload.object));
  const revisions = project && (await ignoreForbidden(readStoredRevisions(quietRequest, project)))?.revisions;
  if (!revisions) return new Map();
  return new Map(
    global.map((pod) => [pod.metadata.name, findRevisionOfVersion(revisions, projectVersionOf(pod))?.revision]),
  );
}

/** The boards of the namespace's pods that are offline. Empty if the voter does not tell this user. */
async function listOfflineBoards(session: ObjectSession, namespace: string): Promise<ReadonlySet<string>> {
  const overview = await readOverview(session, namespace).catch(
    ignoreStatus(httpStatus.forbidden, httpStatus.notFound),
  );
  return new Set(overview?.applications.flatMap(({ offlineBoards = [] }) => offlineBoards));
}

/** Leaves out how long the container has been up, because nobody has seen it since. */
function describeUnknown({ State }: { readonly State: string }) {
  return { State: "unknown", Status: `Board offline (last known: ${State})` };
}

function printNames({ io }: ObjectSession, names: readonly string[]): void {
  for (const name of new Set(names)) if (name !== "") io.out(`${name}\n`);
}

/** Returns a row for each container of each pod. A workload without pods has rows without a name. */
function describeContainers(
  workload: DataWorkload,
  all: readonly Pod[],
  services: readonly PlainObject[],
  nowMs: number,
) {
  const pods = all.filter((pod) => isPodOf(pod, workload));
  const withoutPod = isActive(workload)
    ? { State: "created", Status: "No pod yet" }
    : { State: "exited", Status: "Stopped" };
  return (pods.length > 0 ? pods : [undefined]).flatMap((pod) =>
    (pod?.spec.containers ?? workload.containers).map(({ name, image }) => ({
      Name: pod?.metadata.name ?? "",
      Image: String(image),
      Service: name,
      ...(pod === undefined ? withoutPod : describeState(pod, name, nowMs)),
      Board: pod?.spec.nodeName ?? "",
      ...describePin(workload, pod),
      Ports: name === readMainService(workload) ? formatPorts(workload, pod, services) : "",
    })),
  );
}

function describePin({ object }: DataWorkload, pod: Pod | undefined): { readonly PinnedSince?: string } {
  const pin = pod && findPinOfPod(readBoardPins(object), pod);
  return pin === undefined ? {} : { PinnedSince: pin.since };
}

function describeState(pod: Pod, container: string, nowMs: number) {
  const { state, ready, restartCount = 0 } = pod.status.containerStatuses?.find(({ name }) => name === container) ?? {};
  if (isTerminating(pod)) return { State: "removing", Status: "Stopping" };
  if (state?.terminated !== undefined) return { State: "exited", Status: `Exited (${state.terminated.exitCode})` };
  if (isPodFinished(pod)) return { State: "exited", Status: podStatusText(pod) };
  if (state?.waiting?.reason === stoppedByOrder) return { State: "exited", Status: "Stopped" };
  if (state?.running !== undefined)
    return {
      State: "running",
      Status: `Up ${formatAge(state.running.startedAt, nowMs)}${ready ? "" : " (not ready)"}`,
    };
  const { reason, message } = state?.waiting ?? {};
  if (reason === dependencyWaitReason && message !== undefined)
    return { State: "created", Status: message.replace(/^w/, "W") };
  return { State: restartCount > 0 ? "restarting" : "created", Status: reason ?? podStatusText(pod) };
}

const portSchema = z.object({
  name: z.string().default(""),
  protocol: z.string().default("TCP"),
  port: z.number().optional(),
  nodePort: z.number().optional(),
  targetPort: z.union([z.number(), z.string()]).optional(),
  hostIP: z.string().optional(),
  hostPort: z.number().optional(),
  containerPort: z.number().optional(),
});
const portsSchema = z.object({ type: z.string().optional(), ports: z.array(portSchema).default([]) });

/** Formats the published ports as Docker does. They are ports of the containers, or of Services, in the pod's revision. */
function formatPorts(workload: DataWorkload, pod: Pod | undefined, services: readonly PlainObject[]): string {
  const targets = pod && podTargets.read(pod).value;
  const specs = services
    .filter(({ metadata }) => metadata.labels?.[appNameLabel] === workload.service)
    .map(({ metadata: { name = "" }, spec }) => {
      const { type, ports } = portsSchema.parse(spec);
      const own = ownValue(targets, name);
      const served = own && ports.map((port) => ({ ...port, targetPort: ownValue(own, port.name) }));
      return { type, ports: served?.filter(({ targetPort }) => targetPort !== undefined) ?? ports };
    });
  const texts = [...(pod?.spec.containers ?? workload.containers), ...specs].flatMap((each) => {
    const { type, ports } = portsSchema.parse(each);
    return ports.flatMap(({ protocol, port, nodePort, targetPort, hostIP, hostPort, containerPort }) => {
      const published = hostPort ?? (type === "LoadBalancer" ? port : nodePort);
      const target = `${containerPort ?? targetPort}/${protocol.toLowerCase()}`;
      return published === undefined ? [] : `${hostIP ? `${hostIP}:` : ""}${published}->${target}`;
    });
  });
  return [...new Set(texts)].join(", ");
}
