/** Warns of removals that are under way: boards that cannot hear of them, and objects that are applied in vain. */
import { isPod } from "#api/kinds/kind-guards.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { describeUnheardBoards, listBoardsOfPods, listUnheardBoards } from "#api/rules/unheard-boards.ts";
import { objectKey } from "../storage/object-key.ts";
import { type ObjectStore, readCollection } from "../storage/object-store.ts";
import type { MutatingStep, ValidatingStep } from "./admission.ts";

export const warnOfUnheardBoards: ValidatingStep = ({ fleet }, { operation, resource, name, warn }) => {
  if (operation !== "DELETE" || resource.group !== "" || resource.plural !== "namespaces") return undefined;
  return findUnheardBoards(fleet, name).then((boards) => {
    if (boards.length > 0) warn(describeUnheardBoards(boards));
    return undefined;
  });
};

async function findUnheardBoards(fleet: ObjectStore, namespace: string): Promise<readonly string[]> {
  const pods = (await readCollection(fleet, podResource, namespace)).map(({ object }) => object).filter(isPod);
  const nodes = new Map<string, Node | undefined>();
  for (const name of listBoardsOfPods(pods))
    nodes.set(name, nodeResource.schema.safeParse((await fleet.get(objectKey(nodeResource, { name })))?.object).data);
  return listUnheardBoards(pods, (name) => nodes.get(name));
}

/** A server-side apply of an object that will go succeeds, and may not even change it. */
export const warnOfEndingObject: MutatingStep = ({ fleet }, request) => {
  const { applied, subresource, namespace, resource, name, object, oldObject, warn } = request;
  if (applied === undefined || subresource !== undefined) return object;
  return describeEndingNamespace(fleet, namespace).then((ofNamespace) => {
    if (ofNamespace !== undefined) warn(ofNamespace);
    else if (oldObject?.metadata.deletionTimestamp !== undefined)
      warn(
        `${resource.kind} ${name} is being deleted, and an apply does not stop that: apply it again when it is gone`,
      );
    return object;
  });
};

/** Returns the warning for the objects of a namespace that is being deleted; undefined for any other. */
export async function describeEndingNamespace(fleet: ObjectStore, name: string | undefined) {
  const found = name === undefined ? undefined : await fleet.get(objectKey(namespaceResource, { name }));
  if (found?.object.metadata.deletionTimestamp === undefined) return undefined;
  return `namespace ${name} is being deleted with all its objects: apply them again when it is gone. \`kubectl describe namespace ${name}\` shows what it waits for`;
}
