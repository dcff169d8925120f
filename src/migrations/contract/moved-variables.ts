/**
 * Up to release 0.9.0, a Compose variable with values for single boards moved to a ConfigMap. Another place would restart
 * the pods, and lose those values. So an apply keeps the reference.
 */

import { textOfBase64 } from "#api/meta/base64.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import {
  listContainers,
  setVariable,
  type TemplateContainer,
  unescapeDollars,
} from "#api/rules/template-containers.ts";
import { hashName } from "#lib/hash-name.ts";

/** A variable whose value is in a Secret of the project, and that goes into a ConfigMap all the same. */
export interface ReadableVariable {
  readonly key: string;
  readonly configMap: string;
  /** Whether the ConfigMap does not have this value yet. */
  readonly isNew: boolean;
}

function nameConfigMap(owner: string): string {
  const short = owner.length <= 53 ? owner : `${owner.slice(0, 42).replace(/[.-]+$/, "")}-${hashName(owner)}`;
  return `${short}-variables`;
}

/** Returns the variables of a live container that refer to its own ConfigMap, by the name of that. */
function findMovedVariables(workload: string, container: TemplateContainer | undefined) {
  // The workload may have had another number of containers when the variable was moved.
  const ownNames = [workload, `${workload}-${container?.name ?? ""}`].map(nameConfigMap);
  const moved = (container?.env ?? []).filter(({ valueFrom }) =>
    ownNames.includes(valueFrom?.configMapKeyRef?.name ?? ""),
  );
  return Map.groupBy(moved, ({ valueFrom }) => valueFrom?.configMapKeyRef?.name ?? "");
}

/** Names the ConfigMaps to which the variables of a live workload were moved. */
export function listMovedConfigMaps({
  metadata: { name: workload = "", namespace },
  spec,
}: PlainObject): PlainObject[] {
  return listContainers(spec)
    .flatMap((container) => [...findMovedVariables(workload, container).keys()])
    .map((name) => ({ apiVersion: "v1", kind: "ConfigMap", metadata: { name, namespace } }));
}

/**
 * Returns the objects to apply for a converted one. A variable that the live workload reads from its ConfigMap keeps
 * that reference, and the file's value goes into the ConfigMap, for the boards that have no value of their own.
 */
export function keepMovedVariables(
  converted: PlainObject,
  { project, live }: { readonly project: readonly PlainObject[]; readonly live: readonly PlainObject[] },
  onReadable: (variable: ReadableVariable) => void,
): readonly PlainObject[] {
  const { name: workload = "", namespace, labels } = converted.metadata;
  const before = live.find(({ kind, metadata }) => kind === converted.kind && metadata.name === workload);
  const liveContainers = listContainers(before?.["spec"]);
  if (liveContainers.length === 0) return [converted];
  const object: PlainObject = JSON.parse(JSON.stringify(converted));
  const configMaps = listContainers(object["spec"]).flatMap((container) => {
    const moved = findMovedVariables(
      workload,
      liveContainers.find(({ name }) => name === container.name),
    );
    return Array.from(moved, ([name, references]) => {
      const entries = references.flatMap(({ name: key, valueFrom }) => {
        const written = container.env?.find((variable) => variable.name === key);
        const encoded = readValue(project, "Secret", container.envFrom?.[0]?.secretRef?.name, key);
        const secret = encoded === undefined ? undefined : textOfBase64(encoded);
        if (written === undefined && secret === undefined) return [];
        if (secret !== undefined)
          onReadable({ key, configMap: name, isNew: secret !== readValue(live, "ConfigMap", name, key) });
        setVariable(container, key, { valueFrom });
        return [[key, secret ?? unescapeDollars(written?.value ?? "")] as const];
      });
      return {
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name, namespace, labels },
        data: Object.fromEntries(entries),
      };
    });
  });
  return [...configMaps, object];
}

function readValue(objects: readonly PlainObject[], kind: string, name: string | undefined, key: string) {
  const data = objects.find((each) => each.kind === kind && each.metadata.name === name)?.["data"];
  const value = isPlainObject(data) ? data[key] : undefined;
  return typeof value === "string" ? value : undefined;
}
