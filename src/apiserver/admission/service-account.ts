/** ServiceAccounts of pods: each pod gets an account, its image pull secrets, and a token unless it declines one. */

import { hash } from "node:crypto";
import { ApiError } from "#api/api-error.ts";
import type { Container } from "#api/kinds/container.ts";
import { isNamespace, isServiceAccount } from "#api/kinds/kind-guards.ts";
import { isMirrorPod } from "#api/kinds/mirror-pod.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { type ServiceAccount, serviceAccountResource } from "#api/kinds/service-account.ts";
import type { Volume } from "#api/kinds/volume.ts";
import { formatTime } from "#api/meta/time.ts";
import { rootCaName } from "#api/root-ca-name.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { revision } from "#store/types.ts";
import { encodeObject } from "../storage/object-codec.ts";
import { objectKey } from "../storage/object-key.ts";
import {
  type AdmissionContext,
  forKind,
  forNewPods,
  type MutatingStep,
  type ObjectAdmissionRequest,
} from "./admission.ts";

const defaultName = "default";
const tokenPath = "/var/run/secrets/kubernetes.io/serviceaccount";
/** The token lifetime that Kubernetes requests, so that clients do not warn about an unusual one. */
const tokenSeconds = lifetimes.podToken.lifeMs / 1_000;
const suffixLetters = "bcdfghjklmnpqrstvwxz2456789";
const suffixLength = 5;

export const setServiceAccount: MutatingStep = forNewPods(async (context, request, object) => {
  // A mirror pod only shows a static pod, so it gets no account. The voter has checked that it names none.
  if (isMirrorPod(object)) return object;
  const name = object.spec.serviceAccountName || defaultName;
  const account = await readServiceAccount(context, request, name);
  const { imagePullSecrets = [], automountServiceAccountToken: accountMounts = true } = account;
  const spec = {
    ...object.spec,
    serviceAccountName: name,
    serviceAccount: name,
    ...((object.spec.imagePullSecrets ?? []).length === 0 && imagePullSecrets.length > 0 && { imagePullSecrets }),
  };
  const pod = { ...object, spec };
  return (spec.automountServiceAccountToken ?? accountMounts) ? withToken(pod) : pod;
});

async function readServiceAccount(
  { fleet }: AdmissionContext,
  { resource, namespace, object: { metadata } }: ObjectAdmissionRequest,
  name: string,
): Promise<ServiceAccount> {
  const found = await fleet.get(objectKey(serviceAccountResource, { namespace, name }));
  if (found !== undefined && isServiceAccount(found.object)) return found.object;
  const why = `error looking up service account ${namespace}/${name}: serviceaccount "${name}" not found`;
  throw ApiError.forbidden(resource, metadata.name, why);
}

/** Mounts the token in every container that has no mount of its own at that path. */
function withToken(pod: Pod): Pod {
  const { containers, initContainers, volumes = [] } = pod.spec;
  const all = [...containers, ...(initContainers ?? [])];
  if (all.every(hasTokenMount)) return pod;
  const name = tokenVolumeName(volumes, pod.metadata.uid);
  const withMount = (container: Container): Container =>
    hasTokenMount(container)
      ? container
      : {
          ...container,
          volumeMounts: [...(container.volumeMounts ?? []), { name, readOnly: true, mountPath: tokenPath }],
        };
  return {
    ...pod,
    spec: {
      ...pod.spec,
      volumes: [...volumes, tokenVolume(name)],
      containers: containers.map(withMount),
      ...(initContainers !== undefined && { initContainers: initContainers.map(withMount) }),
    },
  };
}

function hasTokenMount({ volumeMounts = [] }: Container): boolean {
  return volumeMounts.some(({ mountPath }) => mountPath.replace(/\/+$/, "") === tokenPath);
}

/** Derives the name from the pod's UID, so that a retry gives the same pod and webhooks are not called again. */
function tokenVolumeName(volumes: readonly Volume[], uid = ""): string {
  const taken = new Set(volumes.map(({ name }) => name));
  for (let turn = 0; ; turn += 1) {
    const digest = hash("sha256", `${uid} ${turn}`);
    let suffix = "";
    for (let at = 0; at < 2 * suffixLength; at += 2)
      suffix += suffixLetters[Number.parseInt(digest.slice(at, at + 2), 16) % suffixLetters.length];
    if (!taken.has(`kube-api-access-${suffix}`)) return `kube-api-access-${suffix}`;
  }
}

function tokenVolume(name: string): Volume {
  const fieldRef = { apiVersion: "v1", fieldPath: "metadata.namespace" };
  return {
    name,
    projected: {
      sources: [
        { serviceAccountToken: { expirationSeconds: tokenSeconds, path: "token" } },
        { configMap: { name: rootCaName, items: [{ key: "ca.crt", path: "ca.crt" }] } },
        { downwardAPI: { items: [{ path: "namespace", fieldRef }] } },
      ],
      defaultMode: 0o644,
    },
  };
}

/** Creates the default account together with its namespace, so that pods are never refused for lack of it. */
export const createDefaultAccount = forKind(isNamespace, async ({ fleet, clock, newUid }, request, object) => {
  if (request.operation !== "CREATE" || request.subresource !== undefined) return undefined;
  const metadata = {
    name: defaultName,
    namespace: object.metadata.name,
    uid: newUid(),
    creationTimestamp: formatTime(clock.now()),
  };
  const account: ServiceAccount = { apiVersion: "v1", kind: "ServiceAccount", metadata };
  const key = objectKey(serviceAccountResource, metadata);
  if ((await fleet.get(key)) !== undefined) return undefined;
  return {
    compares: [{ key, modRevision: revision(0) }],
    mutations: [{ type: "put", key, value: encodeObject(account) }],
  };
});
