/** Tells whether a namespace holds nothing of value besides some objects. */
import { listNamespaceContents } from "#api/requests/namespace-contents.ts";
import { rootCaName } from "#api/root-ca-name.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { SendRequest } from "#api/send-request.ts";

/** False if any kind cannot be listed, whatever the cause. */
export async function isNamespaceEmpty(send: SendRequest, namespace: string, going: readonly PlainObject[]) {
  const contents = await listNamespaceContents(send, namespace).catch(() => undefined);
  if (contents === undefined) return false;
  const isGoing = ({ metadata }: PlainObject) => going.some((each) => each.metadata.uid === metadata.uid);
  return contents.every((object) => isGoing(object) || isMadeByFleet(object, going));
}

/** An object with an owner goes with it, and a remaining owner is found itself. That of a static pod or a claim may be elsewhere. */
function isMadeByFleet(object: PlainObject, going: readonly PlainObject[]): boolean {
  const { kind, metadata } = object;
  const { name, ownerReferences = [], deletionTimestamp } = metadata;
  if (kind === "Event" || deletionTimestamp !== undefined) return true;
  if (kind === "Endpoints") return going.some((each) => each.kind === "Service" && each.metadata.name === name);
  if (kind === "ConfigMap" && name === rootCaName) return true;
  if (kind === "ServiceAccount" && name === "default") return true;
  if (kind === "PersistentVolumeClaim") return ownerReferences.some((owner) => owner.kind === "Pod");
  return ownerReferences.length > 0 && ownerReferences.every((owner) => owner.kind !== "Node");
}
