/** Says what `compose up` has changed, by the names of the services, and which revision that is. */

import { pathOfObject } from "#api/api-path.ts";
import { readObject } from "#api/requests/plain-objects.ts";
import { projectNameFromKey } from "#api/rules/applications/application-ref.ts";
import { readWorkloadState } from "#api/rules/workload-state.ts";
import { askEveryMs } from "#api/typed-requests.ts";
import {
  createProjectReader,
  describeIncompleteApply,
} from "#capabilities/rollouts/contract/history/project-reader.ts";
import { readAppliedDigest } from "#capabilities/rollouts/contract/projects/membership.ts";
import type { Outcome } from "#cli/objects/apply-command.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";
import { toOneLine } from "#lib/one-line.ts";
import { poll } from "#lib/poll.ts";
import { appNameLabel } from "../../contract/annotations.ts";
import { ignoreForbidden } from "../../contract/apply/live-objects.ts";
import { isProjectObject, readProjectSpec } from "../../contract/seal-project.ts";
import { siblingNames } from "../../contract/siblings.ts";
import { parseWorkloads, workloadKinds } from "../../contract/workload-data.ts";
import { listServiceNames } from "./find-project.ts";

export interface Written {
  readonly object: PlainObject;
  readonly outcome: Outcome;
  readonly before: PlainObject | undefined;
}

/** The leader waits a second or two for further changes. */
const revisionMsMax = 10_000;

/** Returns one line for each service that was added, changed, started or removed. */
export function listServiceChanges(written: readonly Written[]): string[] {
  const project = written.find(({ object }) => isProjectObject(object));
  const listNames = (object: PlainObject | undefined) => readProjectSpec(object).services.map(({ name }) => name);
  const listed = listNames(project?.object);
  const earlier = listNames(project?.before);
  const byService = Map.groupBy(written, ({ object }) => object.metadata.labels?.[appNameLabel]);
  const services = new Set([...earlier, ...byService.keys().filter((name) => name !== undefined)]);
  return [...services].sort().flatMap((service) => {
    const own = byService.get(service) ?? [];
    const workloads = own.filter(({ object }) => workloadKinds.has(object.kind));
    const staying = workloads.filter(({ outcome }) => outcome !== "pruned");
    const [workload] = parseWorkloads([...staying, ...workloads].map(({ object }) => object));
    const tell = (verb: string) => (workload ? listServiceNames(workload) : [service]).map((name) => `${name} ${verb}`);
    if (staying.length === 0)
      return !listed.includes(service) && (earlier.includes(service) || workloads.length > 0) ? tell("removed") : [];
    // A service that the fleet's rollback has taken out keeps its workload.
    const isReturning = project?.before !== undefined && listed.includes(service);
    const isNew =
      !earlier.includes(service) && (isReturning || workloads.every(({ outcome }) => outcome === "created"));
    if (isNew) return tell("added");
    if (own.some(isChange)) return tell("changed");
    return staying.some(({ before }) => before && readWorkloadState(before) === "stopped") ? tell("started") : [];
  });
}

/** A service's policy and the names of its siblings follow the other services, and its status changes by itself. */
function isChange({ object, outcome, before }: Written): boolean {
  if (object.kind === "NetworkPolicy" || object.metadata.annotations?.[siblingNames.key] !== undefined) return false;
  // Values that an earlier apply has spared are pruned later.
  if (before === undefined) return outcome === "created" || !["Secret", "ConfigMap", "Device"].includes(object.kind);
  if (!workloadKinds.has(object.kind)) return outcome !== "unchanged";
  return (
    object.metadata.generation !== before.metadata.generation || readAppliedDigest(object) !== readAppliedDigest(before)
  );
}

/** Waits until the leader has made the apply's revision, and names it. `before` is the Project before the apply. */
export async function describeRevision(
  { quietRequest, io }: ObjectSession,
  project: PlainObject,
  before: PlainObject | undefined,
): Promise<string> {
  const name = projectNameFromKey(project.metadata.name ?? "");
  const readView = createProjectReader(quietRequest);
  const view = await ignoreForbidden(
    poll(io, { everyMs: askEveryMs, timeoutMs: revisionMsMax }, async (isLate) => {
      const seen = await readView(await readObject(quietRequest, pathOfObject(project)));
      return (seen.isMade || seen.unapplied.length > 0 || isLate()) && seen;
    }),
  );
  if (view?.unapplied.length)
    return `${name} has no new revision: ${describeIncompleteApply(view.unapplied)}. Apply all services`;
  if (!view?.isMade || view.current === undefined)
    return `${name} is applied: \`bramble rollout history\` will show its revision`;
  const { number, applied } = view.current;
  const verb = number === readProjectSpec(before).current?.revision ? "stays at" : "is now at";
  return `${name} ${verb} revision ${number}${applied.description ? ` (${toOneLine(applied.description)})` : ""}`;
}
