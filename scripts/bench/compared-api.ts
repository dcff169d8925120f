/** One of the two API servers that `api-server` compares: a voter of ours, or Kubernetes' own. */
import { inParallel } from "#lib/in-parallel.ts";
import { removeBareNodes } from "./bare-nodes.ts";
import { HttpsClient, type HttpsTarget } from "./https-client.ts";

export interface ComparedApi {
  readonly name: "bramble" | "kubernetes";
  readonly client: HttpsClient;
  /** Of the processes that answer, where they run on this machine. */
  readonly pids: readonly number[];
  /** For kubectl. */
  readonly kubeconfig: string;
  /** A namespace of this run. */
  readonly namespace: string;
  /** Starts or stops its scheduler; undefined where there is none to start. */
  readonly schedule: ((on: boolean) => Promise<void>) | undefined;
  /** The collection of a kind in the namespace. */
  path(plural: "configmaps" | "pods"): string;
}

export const storedConfigMaps = 500;
const createdAtOnce = 16;

/** Makes the namespace, and what there is to be read. */
export async function prepareApi(
  api: Pick<ComparedApi, "name" | "pids" | "kubeconfig" | "schedule">,
  target: HttpsTarget,
): Promise<ComparedApi> {
  const client = new HttpsClient(target);
  const namespace = `bench-${Date.now()}`;
  const path = (plural: string) => `/api/v1/namespaces/${namespace}/${plural}`;
  await client.text("POST", "/api/v1/namespaces", JSON.stringify({ metadata: { name: namespace } }));
  for (const each of [namespace, "default"]) {
    const account = JSON.stringify({ metadata: { name: "default" } });
    await client.text("POST", `/api/v1/namespaces/${each}/serviceaccounts`, account).catch(unlessThere);
  }
  await inParallel(Array(storedConfigMaps).keys(), createdAtOnce, async (at) => {
    await client.size("POST", path("configmaps"), configMapText(`stored-${at}`));
  });
  return { ...api, client, namespace, path };
}

/** Leaves a server that goes on running as it was, so that the next run finds the same. Its namespace stays, empty. */
export async function clearApi(api: ComparedApi): Promise<void> {
  const { client, path } = api;
  const deletions = [deletePods(api), client.size("DELETE", path("configmaps")), removeBareNodes(client)];
  // A server that has ended meanwhile is reported by what it was asked before.
  await Promise.allSettled(deletions);
}

/** 2 KB, as the files that people mount are. */
export function configMapText(name: string): string {
  const labels = name.startsWith("stored") ? {} : { made: "" };
  return JSON.stringify({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, labels },
    data: { text: "x".repeat(2_000) },
  });
}

/** Deletes all pods of the namespace at once, as if their boards had ended them. */
export async function deletePods({ client, path }: ComparedApi): Promise<void> {
  await client.size("DELETE", `${path("pods")}?gracePeriodSeconds=0`);
}

function unlessThere(error: unknown): void {
  if (!String(error).includes(" 409 ")) throw error;
}
