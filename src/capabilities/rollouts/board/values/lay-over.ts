/** Lays a board's own values over the stamped copies of its slice, and marks the containers that read a changed one. Pure. */

import { z } from "zod";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isSidecar } from "#api/kinds/pod-state.ts";
import { defineJsonAnnotation } from "#api/meta/json-annotation.ts";
import { type AddedSource, listAddedSources } from "#api/rules/added-variables.ts";
import { contentVersion } from "#lib/content-version.ts";
import { withAddedVariables } from "../../contract/values/added-variables.ts";
import { hiddenValues, nameSentValues, type OwnValue, splitValueId } from "../../contract/values/own-values.ts";
import { formatValuesRef, mapCopiesToObjects, podStampAnnotation } from "../../contract/values/stamped-copies.ts";
import { listValueReferences } from "../../contract/values/value-uses.ts";
import type { Values, ValuesKind } from "../../contract/values/variant.ts";
import { type ValuesState, valuesInForce } from "./plan.ts";

/** Only on a board, on a pod: for each container, the number of the last change of the board's own values that it reads. */
const valueSerialsAnnotation = "bramble.io/value-serials";

export const valueSerials = defineJsonAnnotation(valueSerialsAnnotation, z.record(z.string(), z.number()));

export interface WorkloadValues {
  readonly state: ValuesState;
  /** The workload's added variables, which a pod that was saved earlier lacks. */
  readonly added: readonly AddedSource[];
}

/** The workloads by `workloadKey`. */
export type BoardValues = ReadonlyMap<string, WorkloadValues>;

/** Returns a text such as `default/daemonsets:sensor`, for any pod of a workload. */
export function workloadKey(pod: Pod): string {
  const named = { ...pod, metadata: { ...pod.metadata, annotations: { [podStampAnnotation]: "" } } };
  return `${pod.metadata.namespace}/${nameSentValues(named)}`;
}

/** Begins the name under which a container reads an added object's own values. No object of the fleet has such a name. */
const addedPrefix = "added:";

const readStamp = ({ metadata }: Pod) => metadata.annotations?.[podStampAnnotation] ?? "";

/** Returns the pods with their added variables and their `valueSerials`. */
export function markPods(view: SliceView, all: BoardValues): SliceView {
  const pods = Array.from(view.pods, ([uid, pod]) => {
    const own = all.get(workloadKey(pod));
    return [uid, own === undefined ? pod : markPod(pod, own)] as const;
  });
  return { ...view, pods: new Map(pods) };
}

function markPod(pod: Pod, { state, added }: WorkloadValues): Pod {
  const ids = Object.keys(state.serials);
  const { initContainers = [], containers } = pod.spec;
  // An init container runs again only with the whole pod.
  const ofInit = initContainers
    .filter((each) => !isSidecar(each))
    .flatMap((each) => listReadValues(pod, each, added, ids));
  const serials = [...initContainers, ...containers].flatMap((container) => {
    const read = [...ofInit, ...listReadValues(pod, container, added, ids)];
    return read.length === 0 ? [] : [[container.name, Math.max(...read.map((id) => state.serials[id] ?? 0))] as const];
  });
  // A saved pod has them twice then, which does no harm.
  const { metadata, ...rest } = withAddedVariables(
    pod,
    added.map((source) => ({ ...source, name: `${addedPrefix}${source.name}` })),
  );
  const annotations = { ...metadata.annotations, ...valueSerials.entry(Object.fromEntries(serials)) };
  const resourceVersion = `${metadata.resourceVersion}-${contentVersion([serials, added])}`;
  return { ...rest, metadata: { ...metadata, annotations, resourceVersion } };
}

/** Selects the values that the container reads, in variables or in its mounts. */
export function listReadValues(
  pod: Pod,
  container: Container,
  added: readonly AddedSource[],
  ids: readonly string[],
): string[] {
  const volumes = pod.spec.volumes?.filter(({ name }) => container.volumeMounts?.some((mount) => mount.name === name));
  const objects = mapCopiesToObjects(readStamp(pod));
  const uses = [
    ...listValueReferences({ spec: { ...pod.spec, initContainers: [], containers: [container], volumes } }).map(
      (use) => ({
        object: objects.get(formatValuesRef(use)),
        keys: use.keys,
      }),
    ),
    ...added
      .filter((source) => source.container === container.name)
      .map((source) => ({ object: formatValuesRef(source), keys: [source.key] })),
  ];
  return ids.filter((id) => {
    const { object, key } = splitValueId(id);
    return uses.some((use) => use.object === object && (use.keys?.includes(key) ?? true));
  });
}

/** Returns the view with the own values in the objects that its pods read. */
export function layOverObjects(view: SliceView, all: BoardValues): SliceView {
  function findOwn(kind: ValuesKind, namespace: string, name: string) {
    for (const pod of view.pods.values()) {
      const own = pod.metadata.namespace === namespace ? all.get(workloadKey(pod)) : undefined;
      const source = own?.added.find((each) => each.kind === kind && `${addedPrefix}${each.name}` === name);
      const object = source
        ? formatValuesRef(source)
        : own && mapCopiesToObjects(readStamp(pod)).get(formatValuesRef({ kind, name }));
      if (own !== undefined && object !== undefined) return { object, state: own.state };
    }
    return undefined;
  }
  function layOver<T extends Values>(
    kind: ValuesKind,
    namespace: string,
    name: string,
    found: T | undefined,
  ): T | undefined {
    const own = findOwn(kind, namespace, name);
    const copy = name.startsWith(addedPrefix) ? ({ kind, metadata: { name, namespace } } as T) : found;
    return own === undefined || copy === undefined ? found : withOwnValues(copy, own.object, own.state);
  }
  return {
    ...view,
    configMap: (namespace, name) => layOver("ConfigMap", namespace, name, view.configMap(namespace, name)),
    secret: (namespace, name) => layOver("Secret", namespace, name, view.secret(namespace, name)),
  };
}

function withOwnValues<T extends Values>(copy: T, object: string, state: ValuesState): T {
  const isOfObject = ([id]: [string, unknown]) => splitValueId(id).object === object;
  const listStored = (field: OwnValue["field"]) =>
    Object.entries(copy[field] ?? {}).map(([key, value]) => [key, { value, field }] as const);
  const entries = new Map<string, OwnValue | null>([
    ...listStored("data"),
    ...listStored("binaryData"),
    ...Object.entries(hiddenValues.read(copy).value ?? {}),
    ...Object.entries(valuesInForce(state))
      .filter(isOfObject)
      .map(([id, value]) => [splitValueId(id).key, value] as const),
  ]);
  const collect = (field: OwnValue["field"]) =>
    Object.fromEntries(
      Array.from(entries).flatMap(([key, entry]) => (entry?.field === field ? [[key, entry.value]] : [])),
    );
  const resourceVersion = contentVersion([
    copy.metadata.resourceVersion ?? "",
    Object.entries(state.serials).filter(isOfObject),
  ]);
  return {
    ...copy,
    metadata: { ...copy.metadata, resourceVersion },
    data: collect("data"),
    binaryData: collect("binaryData"),
  };
}

/** Returns the added variables of the workload's pods. */
export function listAddedSourcesOf(pods: readonly Pod[]): readonly AddedSource[] | undefined {
  return pods.map(listAddedSources).find((sources) => sources.length > 0);
}
