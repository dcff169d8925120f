/** The requests for alert receivers. The objects are not parsed, because their schema is large. */

import { apiPath } from "#api/api-path.ts";
import type { Action, KubeApi } from "#dashboard/link/kube-api.ts";
import { session } from "#dashboard/store.ts";
import { UsageError } from "#lib/errors.ts";
import type { AlertReceiver } from "../contract/alert-receiver.ts";
import { buildSecretOwnerPatch, destinationNamespace } from "../contract/destination-settings.ts";
import { buildTestPatch } from "../contract/receiver-settings.ts";

const resource = "alertreceivers";

export function buildReceiverAction(verb: string): Action {
  return { verb, group: "bramble.io", resource };
}

export function listReceivers(api: KubeApi): Promise<readonly AlertReceiver[]> {
  return api.listItems(apiPath({ resource }));
}

/** The leader writes the outcome to the receiver's status. */
export function requestTest(name: string): Promise<void> {
  return getApi().mergePatch(apiPath({ resource, name }), buildTestPatch(crypto.randomUUID().slice(0, 8)));
}

/** `null` ends the silence. */
export function silenceReceiver(name: string, silencedUntil: string | null): Promise<void> {
  return getApi().mergePatch(apiPath({ resource, name }), { spec: { silencedUntil } });
}

export async function removeReceiver(name: string): Promise<void> {
  await getApi().request({ method: "DELETE", path: apiPath({ resource, name }) });
}

/** Makes the receiver the owner of its Secret. A new receiver has no uid until it is saved, so this is a second step. */
export async function adoptSecret(name: string): Promise<void> {
  const api = getApi();
  const receiver = (await api.request({ method: "GET", path: apiPath({ resource, name }) })).body as AlertReceiver;
  const { secretName } = receiver.spec;
  if (secretName === undefined) return;
  const path = apiPath({ resource: "secrets", namespace: destinationNamespace, name: secretName });
  await api.mergePatch(path, buildSecretOwnerPatch(receiver));
}

function getApi(): KubeApi {
  if (session.value === undefined) throw new UsageError("Your session has ended. Sign in again.");
  return session.value.api;
}
