/** One ManifestSource on the leader: reads its manifests, applies them, and writes its status. */

import type { ApiRequest } from "#api/exchange.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { jobResource } from "#api/kinds/batch/job.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import { type PlainObject, plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import type { PlacedObject } from "#api/rules/manifests/placed-object.ts";
import { sourceAnnotation } from "#api/rules/manifests/plan-prune.ts";
import { shortRevision } from "#api/rules/manifests/short-revision.ts";
import { listEarlierNames } from "#capabilities/compose/contract/former-names.ts";
import { sealProject } from "#capabilities/compose/contract/seal-project.ts";
import { parseWorkloads, workloadKinds } from "#capabilities/compose/contract/workload-data.ts";
import { projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { type EventDetails, EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { successBody } from "#client/reply.ts";
import { delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { toOneLine } from "#lib/one-line.ts";
import { sameJson } from "#lib/same-json.ts";
import { type ManifestSource, manifestSourceResource, undoneReason } from "../contract/manifest-source.ts";
import { formatSourceLocation } from "../contract/manifest-source-spec.ts";
import { applyRound, hasApplied, type RoundOptions } from "./apply-round.ts";
import {
  buildProjectRecord,
  describeHeldProject,
  findHeldRecord,
  keepDigests,
  listUnreadRecords,
} from "./held-projects.ts";
import { type PlacementFacts, placeProjects } from "./place-projects.ts";
import {
  buildSourceStatus,
  findApprovalError,
  type Round,
  revisionName,
  roundToCondition,
  type SyncCondition,
  withoutApproval,
} from "./plan.ts";
import {
  type ReadSettings,
  type Snapshot,
  SourceError,
  type SourcePorts,
  type SourceProject,
  type SourceReader,
} from "./ports.ts";
import { finishProject, ProjectSalts } from "./project-salts.ts";
import { type Namespace, nameProjectServices, type Separation, separateProjects } from "./separate-projects.ts";
import { SourceObjects } from "./source-objects.ts";
import { readSourceSecrets } from "./source-secrets.ts";

const suspended: SyncCondition = { status: "Unknown", reason: "Suspended", message: "spec.suspend is set" };
/** A new failure is retried soon: a Secret, a binding or a kind may be created just after the object needing it. */
const firstRetryMs = 5_000;
const workMsMax = 10;
const eventsMax = 10;
const notesMax = 20;
/** Allows one apply at a time per namespace, so that two sources cannot both take the same free claim name. */
const projectRounds = new KeyedMutex();

interface PlacedProject {
  readonly project: SourceProject;
  /** The claims, workloads and Projects of its namespace. */
  readonly live: readonly PlainObject[];
}

export class SourceSync {
  readonly uid: string;
  readonly #context: ControllerContext;
  readonly #ports: SourcePorts;
  readonly #reader: SourceReader;
  readonly #events: EventRecorder;
  readonly #salts: ProjectSalts;
  readonly #settled = new Map<string, string>();
  readonly #closing = new AbortController();
  /** The names that the last round has chosen. They follow from the live objects, so a new leader finds them again. */
  #serviceNames: ReadSettings["serviceNames"] = {};

  private constructor(context: ControllerContext, ports: SourcePorts, uid: string, reader: SourceReader) {
    this.uid = uid;
    this.#context = context;
    this.#ports = ports;
    this.#reader = reader;
    this.#events = new EventRecorder(context, "manifest-source");
    this.#salts = new ProjectSalts(context.client, ports.createSalt);
  }

  /** Creates the sync for a source. It closes itself when `signal` aborts. */
  static async open(context: ControllerContext, ports: SourcePorts, source: ManifestSource, signal: AbortSignal) {
    const { uid = "", namespace = "" } = source.metadata;
    const sync = new SourceSync(context, ports, uid, await ports.openReader(uid, namespace));
    const close = () => void sync.close();
    signal.addEventListener("abort", close);
    sync.#closing.signal.addEventListener("abort", () => signal.removeEventListener("abort", close));
    return sync;
  }

  close(): Promise<void> {
    this.#closing.abort();
    return this.#reader.close();
  }

  async run(source: ManifestSource, signal: AbortSignal): Promise<Outcome> {
    if (source.spec.suspend === true) return this.#writeStatus(source, suspended, undefined, signal);
    let snapshot: Snapshot;
    try {
      snapshot = await this.#readSnapshot(source, signal);
    } catch (thrown) {
      if (!(thrown instanceof SourceError)) throw thrown;
      const { reason, message, heldRevision } = thrown;
      return this.#writeStatus(source, { status: "False", reason, message, heldRevision }, undefined, signal);
    }
    // A fetch may take minutes. A source that was deleted, suspended or changed meanwhile is already in the queue again.
    const current = this.#cachedSource(source);
    if (current === undefined || !sameJson(current.spec, source.spec)) return done;
    const round = await this.#applySnapshot(source, snapshot, signal);
    const verdict = roundToCondition(revisionName(source, snapshot.revision), round, snapshot.passedOver);
    return this.#writeStatus(source, verdict, { snapshot, round }, signal);
  }

  #cachedSource(source: ManifestSource): ManifestSource | undefined {
    const current = this.#context.informers.for(manifestSourceResource).cache.get(objectKey(source));
    return current?.metadata.uid === this.uid ? current : undefined;
  }

  /** Reads the source's manifests. Throws `SourceError` if that fails, or the revision needs approval. */
  async #readSnapshot(source: ManifestSource, signal: AbortSignal): Promise<Snapshot> {
    const { client } = this.#context;
    const { spec, status } = source;
    const { namespace } = source.metadata;
    const { git, folder = "", serviceAccountName } = spec;
    const notFoundError = (kind: string, name: string) =>
      new SourceError("NotFound", `the ${kind} ${name} does not exist: create it in the namespace ${namespace}`);
    if (!(await client.find(serviceAccountResource, { namespace, name: serviceAccountName }, signal)))
      throw notFoundError("ServiceAccount", serviceAccountName);
    const getSecret = async (name: string) => {
      const found = await client.find(secretResource, { namespace, name }, signal);
      if (found === undefined) throw notFoundError("Secret", name);
      return found;
    };
    const secret = git?.secretName === undefined ? undefined : await getSecret(git.secretName);
    const secrets = await readSourceSecrets(spec, getSecret);
    // Switching to another repository or branch is deliberate, and does not count as a rewritten history.
    const after =
      status.origin === formatSourceLocation(spec) && git?.allowRewrites !== true ? status.revision : undefined;
    // A source that has lost the right must still find its projects in their namespaces.
    const convertsAlone =
      status.objects?.some(({ kind }) => kind === "Namespace") === true ||
      (await this.#actAsAccount(source, "", signal).mayCreateNamespaces());
    const snapshot = await this.#readWithServiceNames(source, signal, (serviceNames = {}) => {
      const settings = { exclude: spec.exclude ?? [], secrets, convertsAlone, serviceNames };
      return git === undefined
        ? this.#reader.readFolder({ folder, settings }, signal)
        : this.#reader.readRepository({ git, secret: secret?.data ?? {}, after, settings }, signal);
    });
    const objection = findApprovalError(snapshot, source);
    if (objection !== undefined) throw objection;
    return { ...snapshot, variables: secrets.variables };
  }

  /** Reads the manifests, and does so again if their Compose services need other names than in the last round. */
  async #readWithServiceNames(
    source: ManifestSource,
    signal: AbortSignal,
    read: (names: ReadSettings["serviceNames"]) => Promise<Snapshot>,
  ): Promise<Snapshot> {
    const snapshot = await read(this.#serviceNames);
    if (snapshot.projects === undefined) return snapshot;
    const facts = await this.#readPlacementFacts(source, snapshot, signal);
    const { projects = [] } = placeProjects(snapshot, facts).get(facts.namespace) ?? {};
    const names = nameProjectServices(projects, {
      live: facts.live,
      isOwnSource: (key) => this.#isOwnSource(source, key),
    });
    if (sameJson(names, this.#serviceNames)) return snapshot;
    this.#serviceNames = names;
    return read(names);
  }

  /** Whether the ManifestSource with this key is `source`, or has been deleted. */
  #isOwnSource(source: ManifestSource, key: string): boolean {
    const { cache } = this.#context.informers.for(manifestSourceResource);
    return key === objectKey(source) || (key !== "" && cache.get(key) === undefined);
  }

  #actAsAccount({ metadata: { namespace = "" }, spec }: ManifestSource, author: string, signal: AbortSignal) {
    return new SourceObjects(this.#ports.actAs({ namespace, name: spec.serviceAccountName }), author, signal);
  }

  #readFleet(signal: AbortSignal) {
    return async (request: ApiRequest) => successBody(await this.#context.client.transport.request(request, signal));
  }

  #applySnapshot(source: ManifestSource, snapshot: Snapshot, signal: AbortSignal): Promise<Round> {
    const { clock, informers } = this.#context;
    const { namespace = "" } = source.metadata;
    const author = source.spec.git ? `commit ${shortRevision(snapshot.revision)}` : `source ${source.metadata.name}`;
    let pausedMs = clock.monotonicMs();
    const options = {
      source,
      objects: this.#actAsAccount(source, author, signal),
      readFleet: this.#readFleet(signal),
      sourceAt: (key: string) => informers.for(manifestSourceResource).cache.get(key),
      settled: this.#settled,
      variables: snapshot.variables ?? [],
      isRepair: snapshot.revision === source.status.revision,
      record: (event: EventDetails) => this.#recordEvent(source, event),
      async pause() {
        if (clock.monotonicMs() - pausedMs < workMsMax) return;
        await delay(clock, 0, signal);
        pausedMs = clock.monotonicMs();
      },
    };
    if (snapshot.projects === undefined)
      return applyRound(options, snapshot.objects, snapshot.failures).then((round) => ({
        ...withWarnings(round, snapshot),
        projects: listUnreadRecords(source, snapshot),
      }));
    return projectRounds.run(namespace, async () => {
      const facts = await this.#readPlacementFacts(source, snapshot, signal);
      const { live } = facts;
      const isOwnSource = (key: string) => this.#isOwnSource(source, key);
      const parts: Separation[] = [];
      const places: PlacedProject[] = [];
      for (const [name, part] of placeProjects(snapshot, facts)) {
        const there = name === namespace ? live : await this.#listClaimsAndWorkloads(name, signal);
        const separation = await separateInNamespace(options, part, { name, live: there, isOwnSource });
        parts.push(separation);
        places.push(...(part.projects ?? []).map((project) => ({ project, live: there })));
      }
      for (const message of parts.flatMap(({ warnings }) => warnings).slice(0, notesMax))
        this.#recordEvent(source, { type: "Warning", reason: "ComposeNote", message });
      const failures = parts.flatMap((part) => part.failures);
      const converted = parts.flatMap((part) => part.objects);
      const { held, projects, objects } = await this.#settleProjects(source, snapshot, { places, converted }, signal);
      const round = withWarnings(await applyRound({ ...options, held }, objects, failures), snapshot);
      const holds = Array.from(held.keys(), (key) => describeHeldProject(source, snapshot, key));
      const remarks = [...holds, ...(round.remarks ?? [])];
      return { ...round, remarks, notes: parts.flatMap(({ notes }) => notes), projects };
    });
  }

  /** Decides which projects are held, and salts and seals the `converted` objects. */
  async #settleProjects(
    source: ManifestSource,
    snapshot: Snapshot,
    { places, converted }: { readonly places: readonly PlacedProject[]; readonly converted: readonly PlacedObject[] },
    signal: AbortSignal,
  ) {
    const held = new Map<string, ReadonlySet<string>>();
    const projects = listUnreadRecords(source, snapshot);
    const description = [shortRevision(snapshot.revision), snapshot.subject].filter(Boolean).join(" ");
    let objects = converted;
    for (const { project, live } of places) {
      const { key } = project;
      // A second project with the same name has been refused.
      if (projects.some(({ name }) => name === key)) continue;
      const running = parseWorkloads(live).filter((each) => each.project === key && isAppliedBy(source, each.object));
      const present = await buildProjectRecord(project, await this.#salts.find(project, false, signal));
      const kept = running.length === 0 ? undefined : findHeldRecord(source, snapshot, project, present);
      // A held project gets no new salt, because it would not be stored.
      const salt = await this.#salts.find(project, kept === undefined, signal);
      if (kept !== undefined) held.set(key, new Set(running.map(({ service }) => service)));
      projects.push(kept ?? (await buildProjectRecord(project, salt)));
      const names = await listEarlierNames(this.#readFleet(signal), key, live);
      const facts = { live: [...live, ...names], isSpared: () => !source.spec.prune, description };
      objects = await finishProject(objects, key, salt, (own) =>
        kept === undefined ? sealProject(own, facts) : keepDigests(sealProject(own, facts), live),
      );
    }
    return { held, projects, objects };
  }

  async #readPlacementFacts(
    source: ManifestSource,
    { projects = [] }: Snapshot,
    signal: AbortSignal,
  ): Promise<PlacementFacts> {
    const { namespace = "" } = source.metadata;
    const live = await this.#listClaimsAndWorkloads(namespace, signal);
    const namespaceOwners = new Map<string, string | undefined>();
    for (const name of projects.flatMap(({ alone }) => alone?.key ?? [])) {
      const found = await this.#context.client.find(namespaceResource, { name }, signal);
      if (found !== undefined) namespaceOwners.set(name, found.metadata.annotations?.[sourceAnnotation]);
    }
    const mayCreateNamespaces = await this.#actAsAccount(source, "", signal).mayCreateNamespaces();
    return { namespace, sourceKey: objectKey(source), live, namespaceOwners, mayCreateNamespaces };
  }

  /** Lists claims, workloads and Projects with the leader's rights, which the source may lack. Skips the cache, which may lag. */
  async #listClaimsAndWorkloads(namespace: string, signal: AbortSignal): Promise<readonly PlainObject[]> {
    const { client } = this.#context;
    const lists = await Promise.all([
      client.list(persistentVolumeClaimResource, { namespace }, signal),
      client.list(deploymentResource, { namespace }, signal),
      client.list(daemonSetResource, { namespace }, signal),
      client.list(statefulSetResource, { namespace }, signal),
      client.list(jobResource, { namespace }, signal),
      client.list(projectResource, { namespace }, signal),
    ]);
    return lists.flatMap(({ items }) => items.map((item) => plainObjectSchema.parse(item)));
  }

  async #writeStatus(
    source: ManifestSource,
    verdict: SyncCondition,
    applied: Parameters<typeof buildSourceStatus>[2],
    signal: AbortSignal,
  ): Promise<Outcome> {
    const { client, clock, informers } = this.#context;
    const status = buildSourceStatus(source, verdict, applied, epochMs(clock.now()));
    const isChanged = !sameJson(status, source.status);
    const current = this.#cachedSource(source);
    if (current === undefined) return done;
    const metadata =
      applied?.round.failures.length === 0 ? withoutApproval(current, applied.snapshot.revision) : undefined;
    if (isChanged || metadata !== undefined) {
      const next = { ...current, ...(metadata && { metadata }), status };
      const written = await client.updateStatus(manifestSourceResource, next, signal);
      await informers.for(manifestSourceResource).whenCaughtUp(written.metadata.resourceVersion, signal);
      const { reason, message } = verdict;
      const type = verdict.status === "False" ? "Warning" : "Normal";
      this.#recordEvent(source, { type, reason, message });
      if (applied !== undefined) this.#recordDetails(source, applied.snapshot, applied.round);
    }
    if (verdict === suspended) return done;
    const isNewFailure =
      verdict.status === "False" && !sameJson(conditionReasons(status), conditionReasons(source.status));
    return { kind: "after", delayMs: isNewFailure ? firstRetryMs : source.spec.intervalSeconds * 1_000 };
  }

  /** Records what the condition's message has no room for. */
  #recordDetails(source: ManifestSource, { passedOver }: Snapshot, round: Round): void {
    const { failures, undone, notes = [], remarks = [] } = round;
    const warn = (reason: string, messages: readonly string[]) => {
      for (const message of messages) this.#recordEvent(source, { type: "Warning", reason, message });
    };
    warn("Refused", failures.slice(1, eventsMax));
    warn(undoneReason, undone.slice(failures.length > 0 ? 0 : 1, eventsMax));
    warn("ManifestNote", remarks.slice(0, notesMax));
    warn("ComposeNote", notes.slice(0, notesMax));
    for (const { path, why } of passedOver.slice(1, eventsMax))
      this.#recordEvent(source, { type: "Normal", reason: "PassedOver", message: `${path}: ${why}` });
  }

  #recordEvent(source: ManifestSource, event: EventDetails): void {
    this.#events.record(source, { ...event, message: toOneLine(event.message, 1_000) });
  }
}

/** Decides what to apply of the projects of one namespace. `place.live` has that namespace's claims and workloads. */
async function separateInNamespace(
  { source, objects }: Pick<RoundOptions, "source" | "objects">,
  snapshot: Snapshot,
  place: Omit<Namespace, "wasApplied">,
): Promise<Separation> {
  const wasApplied = (object: PlainObject) => isAppliedBy(source, object);
  const added = (snapshot.projects ?? [])
    .flatMap((project) => project.objects.map(({ object }) => object))
    .filter((object) => !wasApplied(object) && !workloadKinds.has(object.kind));
  const live = [...place.live, ...(await objects.findReadable(added))];
  return separateProjects(snapshot, { ...place, live, wasApplied });
}

function isAppliedBy(source: ManifestSource, { apiVersion, kind, metadata }: PlainObject): boolean {
  return hasApplied(source, { apiVersion, kind, namespace: metadata.namespace, name: metadata.name ?? "" });
}

function conditionReasons({ conditions = [] }: ManifestSource["status"]): unknown {
  return conditions.map(({ reason }) => reason);
}

function withWarnings(round: Round, { warnings = [] }: Snapshot): Round {
  return { ...round, remarks: [...warnings, ...(round.remarks ?? [])] };
}
