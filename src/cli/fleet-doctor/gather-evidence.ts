/** Runs the doctor's pods on the boards: first servers and volumes, then clients that connect to the servers. */
import { eventResource } from "#api/kinds/event.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { clusterDomain } from "#api/services/cluster-dns.ts";
import type { Attempt, Evidence, FleetBoard, Outcome, PodProblem } from "#doctor/fleet/evidence.ts";
import { chooseBackends, planAttempts } from "#doctor/fleet/plan.ts";
import { UsageError } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { poll } from "#lib/poll.ts";
import type { CliContext } from "../cli-actions.ts";
import {
  buildService,
  buildStorageClass,
  buildTestClaim,
  buildTestNamespace,
  clientPod,
  objectName,
  type Place,
  serverPod,
  trySeconds,
  volumePod,
} from "./doctor-objects.ts";
import { type DoctorRun, isRefusal } from "./doctor-run.ts";
import { greetingPort, readResults, transferPort } from "./pod-programs.ts";
import { architectureOf, boardOfNode, diagnosePod, exitMessage, oneLine, runningAddress } from "./read-objects.ts";

const requestsAtOnce = 8;
/** Extra pod lifetime beyond the two waits: the time to create and delete the pods of a large fleet. */
const spareLifeSeconds = 900;

type Pods = ReadonlyMap<string, Pod>;

interface Trial {
  readonly run: DoctorRun;
  readonly io: CliContext;
  /** The API's reason for each pod that it refused, by the pod's name. */
  readonly refusals: Map<string, string>;
}

/** The targets of the network tests. Each map is keyed by board name. */
interface Targets {
  readonly boards: ReadonlyMap<string, FleetBoard>;
  readonly servers: ReadonlyMap<string, string | undefined>;
  readonly services: ReadonlyMap<string, Service>;
}

/** Runs the test pods and returns their results. The caller must delete them. `timeoutMs` limits a pod's start. */
export async function runFleetTests(
  run: DoctorRun,
  nodes: readonly Node[],
  timeoutMs: number,
  io: CliContext,
): Promise<Evidence> {
  const trial: Trial = { run, io, refusals: new Map() };
  const { namespace } = run;
  const lifeSeconds = 2 * Math.ceil(timeoutMs / 1_000) + spareLifeSeconds;
  const places = nodes.filter(isNodeReady).map((node, index): Place => {
    return { namespace, board: node.metadata.name, index, architecture: architectureOf(node), lifeSeconds };
  });
  await run.create(
    storageClassResource,
    buildStorageClass(await run.create(namespaceResource, buildTestNamespace(namespace))),
  );
  const started = await startServers(trial, places, timeoutMs);
  const servers = new Map(places.map((at) => [at.board, runningAddress(started.get(objectName("server", at)))]));
  const serving = places.filter(({ board }) => servers.get(board) !== undefined);
  const boards = nodes.map(boardOfNode).filter(({ name }) => servers.get(name) !== undefined);
  const backends = chooseBackends(boards);
  const services = await createServices(
    run,
    serving.filter(({ board }) => backends.includes(board)),
  );
  const attempts = Map.groupBy(planAttempts(boards, backends), ({ from }) => from);
  const targets = { boards: new Map(boards.map((board) => [board.name, board])), servers, services };
  await createPodPerBoard(trial, "client", serving, async (place) => {
    const words = (attempts.get(place.board) ?? []).map((attempt) => formatTestArgument(attempt, targets, namespace));
    await run.create(podResource, clientPod(place, words));
  });
  const ended = await waitForPods(trial, serving, timeoutMs + 2 * trySeconds * 1_000, (place, pods) =>
    (["client", "volume"] as const).every((role) => hasEnded(pods.get(objectName(role, place)))),
  );
  return readTestResults(trial, nodes, places, attempts, ended);
}

async function startServers(trial: Trial, places: readonly Place[], timeoutMs: number): Promise<Pods> {
  const { run } = trial;
  await createPodPerBoard(trial, "server", places, (place) => run.create(podResource, serverPod(place)));
  await createPodPerBoard(trial, "volume", places, async (place) => {
    await run.create(persistentVolumeClaimResource, buildTestClaim(place));
    await run.create(podResource, volumePod(place));
  });
  return waitForPods(trial, places, timeoutMs, (place, pods) => {
    const server = pods.get(objectName("server", place));
    return (
      runningAddress(server) !== undefined || (hasEnded(server) && hasEnded(pods.get(objectName("volume", place))))
    );
  });
}

/** Creates one pod for each board. If the API refuses a pod, only the results of that board are affected. */
function createPodPerBoard(
  { run, refusals }: Trial,
  role: Parameters<typeof objectName>[0],
  places: readonly Place[],
  create: (place: Place) => Promise<unknown>,
): Promise<void> {
  return inParallel(places, requestsAtOnce, async (place) => {
    await run.sendHeartbeat();
    const name = objectName(role, place);
    await create(place).catch((thrown: unknown) => {
      if (!isRefusal(thrown)) throw thrown;
      // Removes the pod's name, so that the same refusal on all boards counts as one failure.
      refusals.set(name, oneLine(thrown.message.replaceAll(` "${name}"`, "")));
    });
  });
}

async function createServices(run: DoctorRun, places: readonly Place[]): Promise<ReadonlyMap<string, Service>> {
  const services = new Map<string, Service>();
  for (const place of places) {
    const service = await run.create(serviceResource, buildService(place)).catch((cause: unknown) => {
      if (!isRefusal(cause)) throw cause;
      const remedy = "allow Services of the type NodePort in namespaces with the label bramble.io/doctor";
      throw new UsageError(`the API refused the doctor's Service (${cause.message}): ${remedy}`, { cause });
    });
    services.set(place.board, service);
  }
  return services;
}

/** Whether the pod has finished or is missing, because it was refused or deleted. */
function hasEnded(pod: Pod | undefined): boolean {
  return pod === undefined || isPodFinished(pod);
}

/** Returns the run's pods by name, when all boards are done or the timeout expires. */
async function waitForPods(
  { run, io }: Trial,
  places: readonly Place[],
  timeoutMs: number,
  isDone: (place: Place, pods: Pods) => boolean,
): Promise<Pods> {
  let pods: Pods = new Map();
  // Poll less often with many pods, because long lists are expensive for a small voter.
  const everyMs = () => Math.min(200 + 5 * pods.size, 2_000);
  return poll(io, { everyMs, timeoutMs }, async (isLate) => {
    await run.sendHeartbeat();
    pods = new Map((await run.list(podResource, run.namespace)).map((pod) => [pod.metadata.name, pod]));
    return (places.every((place) => isDone(place, pods)) || isLate()) && pods;
  });
}

/** Formats one network test as an argument of `clientProgram`. */
function formatTestArgument(attempt: Attempt, { boards, servers, services }: Targets, namespace: string): string {
  const service = "backend" in attempt ? services.get(attempt.backend) : undefined;
  switch (attempt.check) {
    case "pods":
      return `greet ${servers.get(attempt.to)} ${greetingPort} ${attempt.to}`;
    case "large":
      return `transfer ${servers.get(attempt.to)} ${transferPort}`;
    case "service":
      return `greet ${service?.spec.clusterIP} ${greetingPort} ${attempt.backend}`;
    case "nodePort":
      return `greet ${boards.get(attempt.to)?.address} ${service?.spec.ports?.[0]?.nodePort} ${attempt.backend}`;
    case "name":
      return `resolve ${service?.metadata.name}.${namespace}.svc.${clusterDomain} ${service?.spec.clusterIP}`;
    case "outsideName":
      // Use a name that no cache has. The board's name server forwards `home.arpa`, unlike `invalid`, and resolvers
      // answer it without asking the internet (RFC 8375).
      return `resolve ${namespace}.home.arpa`;
  }
}

async function readTestResults(
  { run, refusals }: Trial,
  nodes: readonly Node[],
  places: readonly Place[],
  attempts: ReadonlyMap<string, readonly Attempt[]>,
  pods: Pods,
): Promise<Evidence> {
  const events = await run.list(eventResource, run.namespace);
  const problem = (name: string): PodProblem => {
    const message = refusals.get(name);
    return message === undefined ? diagnosePod(pods.get(name), events) : { kind: "refused", message };
  };
  const outcomes: Outcome[] = [];
  const podProblems = new Map<string, PodProblem>();
  const volumes = new Map<string, PodProblem | "ok">();
  for (const place of places) {
    const server = objectName("server", place);
    const client = objectName("client", place);
    const volume = objectName("volume", place);
    volumes.set(place.board, pods.get(volume)?.status.phase === "Succeeded" ? "ok" : problem(volume));
    const own = attempts.get(place.board);
    const errors = own && readResults(exitMessage(pods.get(client)), own.length);
    // If the server pod has ended, for example by eviction, report that instead of a broken network.
    if (own === undefined || hasEnded(pods.get(server))) podProblems.set(place.board, problem(server));
    else if (errors === undefined) podProblems.set(place.board, problem(client));
    else outcomes.push(...own.map((attempt, index) => withError(attempt, errors[index])));
  }
  return { boards: await rereadBoards(run, nodes), outcomes, podProblems, volumes };
}

function withError(attempt: Attempt, error: string | undefined): Outcome {
  return error === undefined ? attempt : { ...attempt, error: oneLine(error) };
}

/**
 * Reads the boards again: one may have gone offline or reported a fault meanwhile. A board that came back got no pods,
 * so it keeps its old state.
 */
async function rereadBoards(run: DoctorRun, nodes: readonly Node[]): Promise<readonly FleetBoard[]> {
  const now = new Map((await run.list(nodeResource)).map((node) => [node.metadata.name, node]));
  return nodes.flatMap((node) => (isNodeReady(node) ? (now.get(node.metadata.name) ?? []) : node)).map(boardOfNode);
}
