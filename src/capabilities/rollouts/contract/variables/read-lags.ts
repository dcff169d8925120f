/**
 * Reads which values the pods really run. `bramble values` and the dashboard share it. Each function throws `ApiError`, also
 * if the user may not read pods or boards. With `board`, it reads only the pods there.
 */

import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { findObject } from "#api/requests/plain-objects.ts";
import { listAddedSources } from "#api/rules/added-variables.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import type { SendRequest } from "#api/send-request.ts";
import { projectOfSet } from "../projects/membership.ts";
import type { RolloutState } from "../rollout-state.ts";
import { rolloutStateName } from "../rollout-state-name.ts";
import { listAddedUses } from "../values/added-variables.ts";
import { type ShownValue, valuesOnBoard } from "../values/family.ts";
import { nameSentValues } from "../values/own-values.ts";
import {
  absentId,
  copiedFrom,
  formatValuesRef,
  mapCopiesToObjects,
  podStampAnnotation,
  type ValuesRef,
} from "../values/stamped-copies.ts";
import { listValueReferences, type Use } from "../values/value-uses.ts";
import type { Board, Values } from "../values/variant.ts";
import { hasStampedValues } from "./describe-effects.ts";
import { type Application, listVariableRowsOnBoard } from "./list-variables.ts";
import type { NamedFamily } from "./plan-value.ts";
import { type Lag, listLags, type Running } from "./value-lags.ts";
import { buildValueRow } from "./value-rows.ts";

const listSchema = z.object({ items: z.array(z.unknown()) });

export async function readVariableLags(
  send: SendRequest,
  application: Application,
  board?: string,
): Promise<readonly Lag[]> {
  return listLags(application, await readRunning(send, application.object, board), listVariableRowsOnBoard);
}

/** Covers the keys that the pods of any workload read from this object. */
export async function readObjectLags(send: SendRequest, family: NamedFamily, board?: string): Promise<readonly Lag[]> {
  const ref = formatValuesRef(family);
  const lags = (await readReaders(send, family)).map(async (object) => {
    const listRows = ({ families }: Application, on: Board) => {
      const own = families.get(ref) ?? family;
      const isRead = ({ key }: ShownValue) =>
        listUsesOf(object, family).some(({ keys }) => keys?.includes(key) ?? true);
      return valuesOnBoard(own, on)
        .filter(isRead)
        .map((value) => ({ ...buildValueRow(own, value), container: object.metadata.name ?? "" }));
    };
    return listLags({ object, families: new Map([[ref, family]]) }, await readRunning(send, object, board), listRows);
  });
  return (await Promise.all(lags)).flat();
}

/** Lists the workloads whose pods read the object. */
export async function readReaders(send: SendRequest, family: NamedFamily): Promise<readonly PlainObject[]> {
  const lists = ["daemonsets", "deployments", "statefulsets"].map((resource) =>
    send({ method: "GET", path: apiPath({ resource, namespace: family.namespace }) }),
  );
  const workloads = (await Promise.all(lists)).flatMap((list) => listSchema.parse(list).items as PlainObject[]);
  return workloads.filter((workload) => listUsesOf(workload, family).length > 0);
}

function listUsesOf(workload: PlainObject, ref: ValuesRef): readonly Use[] {
  const uses = [
    ...listValueReferences(Object(workload["spec"]).template),
    ...listAddedUses(listAddedSources(workload)),
  ];
  return uses.filter(({ kind, name }) => kind === ref.kind && name === ref.name);
}

async function readRunning(send: SendRequest, workload: PlainObject, board?: string): Promise<Running> {
  const { namespace = "", name = "" } = workload.metadata;
  const list = async <T>(path: string, query: Record<string, string>) =>
    listSchema.parse(await send({ method: "GET", path, query })).items as T[];
  const labels = Object.entries(Object(workload["spec"]).selector?.matchLabels ?? {});
  const listed = await list<Pod>(apiPath({ resource: "pods", namespace }), {
    labelSelector: labels.map((pair) => pair.join("=")).join(),
    ...(board !== undefined && { fieldSelector: `spec.nodeName=${board}` }),
  });
  const pods = listed.filter(
    (pod) =>
      isPodActive(pod) &&
      (hasStampedValues(workload) || nameSentValues(pod) !== undefined) &&
      podOwner(pod)?.name === name,
  );
  const copies = new Map<string, Values>();
  if (pods.length === 0) return { pods, nodes: new Map(), findCopy: () => undefined, status: undefined };
  const readCopy = async (ref: string): Promise<void> => {
    const [kind = "", name] = ref.split("/");
    const copy = (await findObject(send, apiPath({ resource: `${kind}s`, namespace, name }))) as Values | undefined;
    if (copy === undefined) return;
    copies.set(ref, copy);
    await Promise.all(copiedFrom.read(copy).value?.variants.map((variant) => readCopy(`${kind}/${variant}`)) ?? []);
  };
  const stamps = new Set(pods.map(({ metadata }) => metadata.annotations?.[podStampAnnotation] ?? ""));
  const refs = new Set(stamps.values().flatMap((stamp) => mapCopiesToObjects(stamp).keys()));
  await Promise.all(
    refs
      .values()
      .filter((ref) => !ref.endsWith(absentId))
      .map(readCopy),
  );
  const nodes = await list<Node>(
    apiPath({ resource: "nodes" }),
    board === undefined ? {} : { fieldSelector: `metadata.name=${board}` },
  );
  const project = projectOfSet(workload);
  const stateName =
    project === undefined ? rolloutStateName(workload.kind.toLowerCase(), name) : rolloutStateName("project", project);
  const state = await findObject(send, apiPath({ resource: "rolloutstates", namespace, name: stateName }));
  return {
    pods,
    nodes: new Map(nodes.map((node) => [node.metadata.name, node])),
    findCopy: (kind, name) => copies.get(formatValuesRef({ kind, name })),
    status: (state as RolloutState | undefined)?.status,
  };
}
