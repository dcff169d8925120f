/** Keeps the variables that the dashboard or `bramble values` has moved to a ConfigMap, where boards can have their own values. */
import { textOfBase64 } from "../../../../api/meta/base64.ts";
import { isPlainObject } from "../../../../api/meta/schema.ts";
import type { PlainObject } from "../../../../api/rules/manifests/manifest-object.ts";
import { listContainers, setVariable, unescapeDollars } from "../../../../api/rules/template-containers.ts";
import { nameVariablesObject } from "../../../rollouts/contract/values/variant.ts";

/**
 * Returns the objects to apply for a converted one. A variable that the live workload reads from its ConfigMap keeps
 * that reference, and the file's value goes into the ConfigMap, for the boards that have no value of their own. If that
 * value is in one of the Secrets of `project`, `note` is told.
 */
export function keepMovedVariables(
  converted: PlainObject,
  { project, live }: { readonly project: readonly PlainObject[]; readonly live: readonly PlainObject[] },
  note: (text: string) => void,
): readonly PlainObject[] {
  const { name: workload = "", namespace, labels } = converted.metadata;
  const before = live.find(({ kind, metadata }) => kind === converted.kind && metadata.name === workload);
  const liveContainers = listContainers(before?.["spec"]);
  if (liveContainers.length === 0) return [converted];
  const object: PlainObject = JSON.parse(JSON.stringify(converted));
  const configMaps = listContainers(object["spec"]).flatMap((container) => {
    // The workload may have had another number of containers when the variable was moved.
    const ownNames = [1, 2].map((count) => nameVariablesObject(workload, container.name, count));
    const variables = liveContainers.find(({ name }) => name === container.name)?.env ?? [];
    const moved = variables.filter(({ valueFrom }) => ownNames.includes(valueFrom?.configMapKeyRef?.name ?? ""));
    const byConfigMap = Map.groupBy(moved, ({ valueFrom }) => valueFrom?.configMapKeyRef?.name ?? "");
    return Array.from(byConfigMap, ([name, references]) => {
      const entries = references.flatMap(({ name: key, valueFrom }) => {
        const written = container.env?.find((variable) => variable.name === key);
        const secret = readSecretValue(project, container.envFrom?.[0]?.secretRef?.name, key);
        if (written === undefined && secret === undefined) return [];
        if (secret !== undefined)
          note(
            `the dashboard has moved ${key} to the ConfigMap ${name}, which the role view can read: to keep it secret, remove the variable there, and apply again`,
          );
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

function readSecretValue(objects: readonly PlainObject[], name: string | undefined, key: string): string | undefined {
  const data = objects.find(({ kind, metadata }) => kind === "Secret" && metadata.name === name)?.["data"];
  const encoded = isPlainObject(data) ? data[key] : undefined;
  return typeof encoded === "string" ? textOfBase64(encoded) : undefined;
}
