/** Annotations for Compose features that Kubernetes lacks. Any manifest may use them. */
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { ownValue } from "#lib/own-value.ts";

export interface Annotated {
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

/** The label by which pods name one another in `startsAfterAnnotation`. */
export const appNameLabel = "app.kubernetes.io/name";

export const projectLabel = composeProjectLabel;

/** The spec of generated claims. Sizes are not enforced, so the request only has to fit on the smallest SD card. */
export const composeClaimSpec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "100Mi" } } };

/** On a pod: `db=healthy,migrate=completed`. It is scheduled once these pods of its namespace reach those states. */
export const startsAfterAnnotation = "bramble.io/starts-after";
/** A Compose service's label. With `fleet`, every pod reaches the service, through one Service of its name. */
export const networkAnnotation = "bramble.io/network";
/** A Compose volume's label: the size that its claim requests, such as `5Gi`. */
export const sizeLabel = "bramble.io/size";
/** On a Service: additional DNS names in its namespace, which may contain `_` and `.`. */
export const aliasesAnnotation = "bramble.io/aliases";
/** On a Service: the Compose networks of its pods, with their names on each, as JSON. */
export const networksAnnotation = "bramble.io/networks";
/** On a pod: the container of another Compose project whose network it uses. Its Service must name the same one. */
export const networkOfAnnotation = "bramble.io/network-of";
/** On a pod: volumes whose claims, while empty, get the files that a container's image has at the mount's path. */
export const fillAnnotation = "bramble.io/fill-from-image";

/** On a pod: `settings=data`. The files of the first volume, a ConfigMap or Secret, are copied into the claim of the second. */
export const copyAnnotation = "bramble.io/copy-files";

/** On a pod: `hostPath` volumes whose paths its board never creates. The pod waits until they exist. */
export const requiredPathsAnnotation = "bramble.io/required-paths";

/** On a pod: replaces the `USER` in the image of the named container. Unlike `runAsUser`, it may be a name. */
export function userAnnotation(container: string): string {
  return `user.bramble.io/${container}`;
}

/** On a pod: the named container's `ulimits`, device rules and other settings of the engine, as JSON. */
export function engineSettingsKey(container: string): string {
  return `engine.bramble.io/${container}`;
}

/** On a pod: the owners of files and the modes of folders, for each named volume of a ConfigMap or Secret, as JSON. */
export const fileAccessKey = "bramble.io/file-access";

/** On a pod: mount options for each named `emptyDir` in memory, as JSON. Each container starts with an empty one. */
export const tmpfsOptionsKey = "bramble.io/tmpfs-options";

/** The items of a comma-separated annotation. */
export function annotationItems({ annotations }: Annotated, key: string): readonly string[] {
  return (ownValue(annotations, key) ?? "").split(",").flatMap((item) => item.trim() || []);
}

/** One item of `startsAfterAnnotation`. */
export interface StartDependency {
  /** `app`, or `app/container` for the completion of one container. */
  readonly name: string;
  readonly app: string;
  readonly container: string | undefined;
  /** As it is written, so it may be invalid. */
  readonly state: string;
}

export function readStartDependencies(pod: Annotated): readonly StartDependency[] {
  return annotationItems(pod, startsAfterAnnotation).map((item) => {
    const [name = "", state = "started"] = item.split("=");
    const [app = "", container] = name.split("/");
    return { name, app, container, state };
  });
}

/** The maximum number of aliases, because each one repeats all of the Service's addresses in DNS. */
const aliasesMax = 32;

/** Lists the aliases of a Service that get DNS records, in lower case. */
export function listServiceAliases(service: Annotated): readonly string[] {
  return annotationItems(service, aliasesAnnotation)
    .slice(0, aliasesMax)
    .map((alias) => alias.toLowerCase());
}

/** On a project's Secrets: a random text that is part of each `bramble.io/content`, so that no password can be tried against those. */
export const saltAnnotation = "bramble.io/content-salt";

/** Names the Secret that keeps the applied Compose file. `key` is the project's value of `projectLabel`. */
export function nameKeptSecret(key: string): string {
  return `${key}-compose-file`;
}

/** The type of that Secret. */
export const keptSecretType = "bramble/compose-file";

/** The field manager of such Secrets, and of other records of an apply. `apply --prune` deletes nothing of it. */
export const keptFilesManager = "bramble-compose";
