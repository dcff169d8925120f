/** Stores a registry's login in a Secret, and gives it to the pods of a ServiceAccount. */

import { type Pod, podResource } from "#api/kinds/pod.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { splitImageName } from "#api/rules/images/image-name.ts";
import { type LoginPlace, loginSecretPrefix } from "#api/rules/images/stored-login.ts";
import type { CliContext } from "#cli/cli-actions.ts";
import type { ApiClient } from "#client/api-client.ts";
import { retryOnConflict } from "#client/retry-on-conflict.ts";
import { hashName } from "#lib/hash-name.ts";

export interface RegistryLogin {
  /** The host as in the names of images, such as `ghcr.io`. */
  readonly registry: string;
  /** As in Docker's `config.json`. */
  readonly auths: Readonly<Record<string, { readonly auth: string }>>;
}

/** Controllers that replace a deleted pod, and do not count it as a failure. */
const replacingKinds = ["ReplicaSet", "DaemonSet", "StatefulSet"];

/** The hash tells `a.b.io` from `a-b.io`. */
function nameLoginSecret(registry: string): string {
  return `${loginSecretPrefix}${registry.replace(/[^a-z0-9]+/g, "-")}-${hashName(registry)}`;
}

export function toLoginSecret({ registry, auths }: RegistryLogin, namespace: string): Secret {
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: { name: nameLoginSecret(registry), namespace },
    type: "kubernetes.io/dockerconfigjson",
    data: { ".dockerconfigjson": Buffer.from(JSON.stringify({ auths })).toString("base64") },
  };
}

/** Creates or renews the Secret. Throws `ApiError`. */
export async function storeLogin(
  client: ApiClient,
  login: RegistryLogin,
  place: LoginPlace,
  io: Pick<CliContext, "err">,
): Promise<void> {
  const { namespace, serviceAccount } = place;
  const readAccount = () => client.get(serviceAccountResource, { namespace, name: serviceAccount });
  // A mistyped account leaves no Secret.
  await readAccount();
  const secret = toLoginSecret(login, namespace);
  const { name } = secret.metadata;
  if ((await client.find(secretResource, secret.metadata)) === undefined) await client.create(secretResource, secret);
  else await client.mergePatch(secretResource, secret.metadata, { data: secret.data });
  await retryOnConflict(async () => {
    const account = await readAccount();
    const { imagePullSecrets = [] } = account;
    if (!imagePullSecrets.some((each) => each.name === name))
      await client.update(serviceAccountResource, { ...account, imagePullSecrets: [...imagePullSecrets, { name }] });
  });
  io.err(`The login for ${login.registry} is in the Secret ${namespace}/${name}\n`);

  // A pod gets the Secrets of its account only when it is created.
  const { items } = await client.list(podResource, { namespace });
  for (const pod of items.filter((each) => isWaitingWithout(each, name, login.registry, place))) {
    const isReplaced = replacingKinds.includes(controllerOf(pod)?.kind ?? "") && !hasRunningContainer(pod);
    if (isReplaced) await client.remove(podResource, pod);
    const outcome = isReplaced ? "is replaced" : "lacks the login: delete it or its Job, and apply again";
    io.err(`The pod ${pod.metadata.name}, which waits for its image, ${outcome}\n`);
  }
}

function isWaitingWithout({ spec, status }: Pod, secret: string, registry: string, place: LoginPlace): boolean {
  if (spec.serviceAccountName !== place.serviceAccount || spec.imagePullSecrets?.some(({ name }) => name === secret))
    return false;
  return [...spec.containers, ...(spec.initContainers ?? [])].some(({ name, image = "" }) => {
    const found = listStatuses(status).find((each) => each.name === name);
    const isFailing = ["ErrImagePull", "ImagePullBackOff"].includes(found?.state?.waiting?.reason ?? "");
    return isFailing && splitImageName(image).registry.toLowerCase() === registry;
  });
}

function hasRunningContainer({ status }: Pod): boolean {
  return listStatuses(status).some(({ state }) => state?.running !== undefined);
}

function listStatuses({ containerStatuses = [], initContainerStatuses = [] }: Pod["status"]) {
  return [...containerStatuses, ...initContainerStatuses];
}
