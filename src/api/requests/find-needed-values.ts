/** Asks the fleet which ConfigMaps and Secrets of a prune are still needed, for commands, pages and sources. */
import type { Pod } from "../kinds/pod.ts";
import type { PlainObject } from "../rules/manifests/manifest-object.ts";
import { listNeedsOfPods, listNeedsOfWorkloads, type Need } from "../rules/manifests/needed-values.ts";
import { variantOfLabel } from "../rules/variant-label.ts";
import { hasStatus, httpStatus, ignoreStatus, type SendRequest } from "../send-request.ts";
import { formatPlainName, listObjects } from "./plain-objects.ts";

const workloadResources = ["deployments", "daemonsets", "statefulsets", "cronjobs"];

/**
 * Returns those of the `leftovers` that must stay, each with a reason that completes "stays …". `applied` are the
 * results of a dry run, which count instead of the stored objects.
 */
export async function findNeededValues(
  send: SendRequest,
  leftovers: readonly PlainObject[],
  applied: readonly PlainObject[] = [],
): Promise<ReadonlyMap<PlainObject, string>> {
  const needed = new Map<PlainObject, string>();
  for (const [namespace, going] of Map.groupBy(leftovers, ({ metadata }) => metadata.namespace)) {
    const values = going.filter(
      ({ apiVersion, kind }) => apiVersion === "v1" && ["ConfigMap", "Secret"].includes(kind),
    );
    const isOpen = () => values.some((value) => !needed.has(value));
    const list = (resource: string) => listObjects(send, { resource, namespace });
    const note = (needs: readonly Need[]) => {
      for (const { reason, references } of needs)
        for (const value of values.filter((each) => !needed.has(each)))
          if (references.some(({ kind, name }) => kind === value.kind && name === value.metadata.name))
            needed.set(value, reason);
    };
    try {
      if (isOpen()) note(await readNeedsOfWorkloads(list, going, applied));
      // Pods come last, because they are many.
      if (isOpen()) note(await readNeedsOfPods(list, going));
    } catch (error) {
      if (!hasStatus(error, httpStatus.forbidden)) throw error;
      const reason = `until a user who may list the pods, workloads and revisions of ${namespace} sees that it is unused`;
      for (const value of values) needed.set(value, needed.get(value) ?? reason);
    }
    // Pods name only a variant's base, but get the keys of both.
    for (const value of values) {
      const base = values.find((other) => isVariantOf(value, other));
      const reason = base && needed.get(base);
      if (reason !== undefined && !needed.has(value)) needed.set(value, reason);
    }
  }
  return needed;
}

function isVariantOf({ kind, metadata }: PlainObject, base: PlainObject): boolean {
  return kind === base.kind && metadata.labels?.[variantOfLabel] === base.metadata.name;
}

/** Returns the leftovers that may be deleted now, and prints why each of the others stays. */
export async function withoutNeededValues(
  send: SendRequest,
  leftovers: readonly PlainObject[],
  print: (line: string) => void,
  applied?: readonly PlainObject[],
): Promise<readonly PlainObject[]> {
  const needed = await findNeededValues(send, leftovers, applied);
  for (const [value, reason] of needed) print(`${formatPlainName(value)} stays ${reason}: a later apply prunes it\n`);
  return leftovers.filter((leftover) => !needed.has(leftover));
}

type List = (resource: string) => Promise<readonly PlainObject[]>;

async function readNeedsOfWorkloads(list: List, going: readonly PlainObject[], applied: readonly PlainObject[]) {
  const isSame = (one: PlainObject) => (other: PlainObject) => one.metadata.uid === other.metadata.uid;
  // Roles that were written for other clusters lack this kind.
  const boardJobs = list("boardjobs")
    .catch(ignoreStatus(httpStatus.forbidden))
    .then((jobs = []) => jobs);
  const workloads = (await Promise.all([...workloadResources.map(list), boardJobs]))
    .flat()
    .filter((workload) => workload.metadata.deletionTimestamp === undefined && !going.some(isSame(workload)))
    .map((workload) => applied.find(isSame(workload)) ?? workload);
  const [replicasets, controllerrevisions, rolloutstates = []] = await Promise.all([
    list("replicasets"),
    list("controllerrevisions"),
    // Roles that were written for other clusters lack this kind.
    list("rolloutstates").catch(ignoreStatus(httpStatus.forbidden)),
  ]);
  return listNeedsOfWorkloads({ workloads, replicasets, controllerrevisions, rolloutstates });
}

/** Reads pods without their schema, which is too large for the dashboard. */
async function readNeedsOfPods(list: List, going: readonly PlainObject[]) {
  const pods: readonly unknown[] = await list("pods");
  const jobs = going.some(({ kind }) => kind === "CronJob") ? await list("jobs") : [];
  return listNeedsOfPods(pods as readonly Pod[], jobs, going);
}
