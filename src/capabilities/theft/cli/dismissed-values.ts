/** Dismissing an item accepts the stolen values that are in use. The replaced ones must still not come back unnoticed. */

import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { boardJobResource } from "#capabilities/board-jobs/contract/board-job.ts";
import { readOriginal } from "#capabilities/rollouts/contract/values/stamped-copies.ts";
import type { ApiClient } from "#client/api-client.ts";
import { type Digests, digestValues, type ValuesPlace } from "../contract/holding.ts";
import { digestPlainValues } from "../contract/plain-values.ts";
import {
  findPodsWithStolenValues,
  findValuesPlace,
  listEqualKeys,
  selectReplacedDigests,
} from "../contract/stolen-values.ts";
import type { Exposure } from "../contract/theft-record.ts";
import type { Fleet } from "./find-exposures.ts";

/** Returns what stays of a dismissed item; undefined if no pod has its replaced values, and no undo can restore them. */
export async function keepReplacedValues(
  client: ApiClient,
  exposure: Exposure,
  fleet: Fleet,
): Promise<Exposure | undefined> {
  const values = findValuesPlace(exposure);
  const present = values && (await readPresentDigests(client, values, fleet));
  if (values === undefined || present === undefined) return undefined;
  const { id, what, readers } = exposure;
  const digests = selectReplacedDigests(exposure, present);
  const rest = { id, what, values, digests, readers };
  if (values.kind === "Workload") return Object.keys(digests).length > 0 ? rest : undefined;
  const isKept = fleet.values.some((copy) => {
    const { namespace, name } = readOriginal(copy)?.metadata ?? {};
    const isCopy = copy.kind === values.kind && namespace === values.namespace && name === values.name;
    return isCopy && listEqualKeys(digests, digestValues(copy)).length > 0;
  });
  return isKept || findPodsWithStolenValues(rest, fleet).length > 0 ? rest : undefined;
}

/** Undefined for a workload that is gone, or has no revisions. */
async function readPresentDigests(client: ApiClient, place: ValuesPlace, fleet: Fleet): Promise<Digests | undefined> {
  if (place.kind !== "Workload") {
    const object = fleet.findValues(place.kind, place.namespace, place.name);
    return object === undefined ? {} : digestValues(object);
  }
  const template = await findTemplate(client, place);
  return template && digestPlainValues(template);
}

async function findTemplate(client: ApiClient, place: ValuesPlace): Promise<PodTemplateSpec | undefined> {
  const [resource, name = ""] = place.name.split("/");
  const ref = { namespace: place.namespace, name };
  if (resource === "deployments") return (await client.find(deploymentResource, ref))?.spec.template;
  if (resource === "boardjobs") return (await client.find(boardJobResource, ref))?.spec.template;
  if (resource === "daemonsets") return (await client.find(daemonSetResource, ref))?.spec.template;
  return resource === "statefulsets" ? (await client.find(statefulSetResource, ref))?.spec.template : undefined;
}
