/** Merges the pods of all manifests. If two pods have the same name, the one that already runs wins. Pure. */
import type { Pod } from "#api/kinds/pod.ts";

export interface ManifestWithPods {
  /** The manifest's path, such as `/etc/bramble/pods/web.yaml`. */
  readonly path: string;
  readonly pods: readonly Pod[];
}

export interface ChosenPods {
  /** The static pods to run, by uid. */
  readonly pods: ReadonlyMap<string, Pod>;
  /** The path of the manifest by `<namespace>/<name>` of the pod. */
  readonly owners: ReadonlyMap<string, string>;
  /** Name conflicts, by the path of the manifest. */
  readonly problems: ReadonlyMap<string, string>;
}

/** Merges the pods of all manifests. In a name conflict, the manifest that had the name `before` wins. */
export function choosePods(manifests: readonly ManifestWithPods[], before: ChosenPods["owners"]): ChosenPods {
  const pods = new Map<string, Pod>();
  const owners = new Map<string, string>();
  const problems = new Map<string, string>();
  const candidates = manifests.flatMap(({ path, pods: own }) =>
    own.map((pod) => ({ path, pod, key: `${pod.metadata.namespace}/${pod.metadata.name}` })),
  );
  const isOwner = ({ path, key }: (typeof candidates)[number]) => before.get(key) === path;
  for (const { path, pod, key } of [...candidates.filter(isOwner), ...candidates.filter((one) => !isOwner(one))]) {
    const owner = owners.get(key);
    if (owner === undefined) {
      owners.set(key, path);
      pods.set(pod.metadata.uid ?? "", pod);
    } else {
      const where = owner === path ? "the same file" : owner;
      problems.set(path, `another pod, in ${where}, has the name ${key}: change metadata.name`);
    }
  }
  return { pods, owners, problems };
}
