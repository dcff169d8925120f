/** A Kubernetes API server that runs already, to measure beside, and the scheduler that lies in its folder. */
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { readKubeconfig } from "#platform/host/clients/read-kubeconfig.ts";
import type { HttpsTarget } from "./https-client.ts";

export interface KubernetesServer {
  readonly target: HttpsTarget;
  readonly kubeconfig: string;
  /** Of the server and its etcd, from the `.pid` files of its folder; none for a mere kubeconfig. */
  readonly pids: readonly number[];
  /** The program `kube-scheduler` of its folder, if it is there. It does not run. */
  readonly scheduler: string | undefined;
}

/** `place` is a kubeconfig with a client certificate, or a folder that has one. Throws `UsageError`. */
export function openKubernetes(place: string): KubernetesServer {
  const isFolder = existsSync(place) && statSync(place).isDirectory();
  const path = isFolder ? join(place, "kubeconfig") : place;
  const { server, caPem, certificatePem, keyPem } = readKubeconfig(readFileSync(path, "utf8"), path);
  if (certificatePem === undefined || keyPem === undefined) throw new Error(`${path} has no client certificate`);
  const { hostname: host, port } = new URL(server);
  const files = isFolder ? readdirSync(place).filter((file) => file.endsWith(".pid")) : [];
  const scheduler = join(place, "kube-scheduler");
  return {
    target: { host, port: Number(port || 443), ca: caPem, cert: certificatePem, key: keyPem },
    kubeconfig: path,
    pids: files.map((file) => Number(readFileSync(join(place, file), "utf8"))),
    scheduler: isFolder && existsSync(scheduler) ? scheduler : undefined,
  };
}
