/** Computes the files of configMap, secret, downwardAPI and projected volumes by their paths in the volume. Pure. */
import type { Pod } from "#api/kinds/pod.ts";
import type { DownwardApiFile, Volume, VolumeProjection } from "#api/kinds/volume.ts";
import { ownValue } from "#lib/own-value.ts";
import { type PodPlace, resolveFieldRef, resourceValue } from "../pod/downward-api.ts";
import { StepError } from "../pod/step-error.ts";
import type { SliceView } from "../slice/slice-view.ts";

export interface VolumeFile {
  readonly bytes: Uint8Array;
  /** Permission bits. */
  readonly mode: number;
  /** The file's owner; root by default. */
  readonly user?: number;
}

export type VolumeFiles = ReadonlyMap<string, VolumeFile>;

const defaultModeOfAll = 0o644;

/**
 * The files of the volume; undefined for other types. `tokens` are by path. Throws `StepError` (`FailedMount`) if a
 * required object, key or field is missing, or if a path leads out of the volume.
 */
export function volumeFiles(
  pod: Pod,
  volume: Volume,
  slice: SliceView,
  place: PodPlace,
  tokens: ReadonlyMap<string, string>,
): VolumeFiles | undefined {
  const files = new Map<string, VolumeFile>();
  const { configMap, secret, downwardAPI, projected } = volume;
  if (configMap !== undefined) addProjection(files, { configMap }, configMap.defaultMode, pod, slice, place);
  else if (secret !== undefined) {
    const { secretName, items, optional } = secret;
    addProjection(files, { secret: { name: secretName, items, optional } }, secret.defaultMode, pod, slice, place);
  } else if (downwardAPI !== undefined)
    addProjection(files, { downwardAPI }, downwardAPI.defaultMode, pod, slice, place);
  else if (projected !== undefined) {
    for (const source of projected.sources ?? []) {
      if (source.serviceAccountToken !== undefined)
        addToken(files, source.serviceAccountToken.path, tokens, pod, projected.defaultMode);
      else addProjection(files, source, projected.defaultMode, pod, slice, place);
    }
  } else return undefined;
  return files;
}

function addProjection(
  files: Map<string, VolumeFile>,
  source: VolumeProjection,
  defaultMode: number | undefined,
  pod: Pod,
  slice: SliceView,
  place: PodPlace,
): void {
  const namespace = pod.metadata.namespace ?? "";
  const mode = defaultMode ?? defaultModeOfAll;
  if (source.configMap !== undefined) {
    const { name = "", items, optional } = source.configMap;
    const found = slice.configMap(namespace, name);
    const values = found && [...textEntries(found.data), ...base64Entries(found.binaryData)];
    addKeys(files, `configmap "${name}"`, values, items, optional === true, mode);
  } else if (source.secret !== undefined) {
    const { name = "", items, optional } = source.secret;
    const found = slice.secret(namespace, name);
    addKeys(files, `secret "${name}"`, found && base64Entries(found.data), items, optional === true, mode);
  } else if (source.downwardAPI !== undefined) {
    for (const item of source.downwardAPI.items ?? []) {
      addFile(files, item.path, new TextEncoder().encode(downwardText(item, pod, place)), item.mode ?? mode);
    }
  } else if (source.clusterTrustBundle !== undefined) {
    throw failedMountError("clusterTrustBundle sources are not supported: remove them from the volume");
  }
}

/**
 * Adds a service account token file. Without a token (the board is offline) the pod starts anyway: most never use it.
 * As in Kubernetes, only the pod's user and group may read the file if the pod sets one of them.
 */
function addToken(
  files: Map<string, VolumeFile>,
  path: string,
  tokens: ReadonlyMap<string, string>,
  pod: Pod,
  defaultMode = defaultModeOfAll,
): void {
  const token = tokens.get(path);
  if (token === undefined) return;
  const user = commonRunAsUser(pod);
  const isPrivate = (user ?? pod.spec.securityContext.fsGroup) !== undefined;
  addFile(files, path, new TextEncoder().encode(token), isPrivate ? 0o600 : defaultMode, user);
}

/** Returns the `runAsUser` that all containers share; undefined if they differ, or if one uses its image's user. */
function commonRunAsUser({ spec }: Pod): number | undefined {
  const containers = [...(spec.initContainers ?? []), ...spec.containers];
  const users = new Set(containers.map((one) => one.securityContext?.runAsUser ?? spec.securityContext.runAsUser));
  const [user] = users;
  return users.size === 1 ? user : undefined;
}

interface KeyToPath {
  readonly key: string;
  readonly path: string;
  readonly mode?: number | undefined;
}

function addKeys(
  files: Map<string, VolumeFile>,
  what: string,
  values: readonly (readonly [string, Uint8Array])[] | undefined,
  items: readonly KeyToPath[] | undefined,
  optional: boolean,
  mode: number,
): void {
  if (values === undefined) {
    if (optional) return;
    throw failedMountError(`${what} not found`);
  }
  if (items === undefined || items.length === 0) {
    for (const [key, bytes] of values) addFile(files, key, bytes, mode);
    return;
  }
  const byKey = new Map(values);
  for (const item of items) {
    const bytes = byKey.get(item.key);
    if (bytes !== undefined) addFile(files, item.path, bytes, item.mode ?? mode);
    else if (!optional) throw failedMountError(`${what} has no key ${item.key}`);
  }
}

function addFile(files: Map<string, VolumeFile>, path: string, bytes: Uint8Array, mode: number, user?: number): void {
  const parts = path.split("/");
  // `..data` and similar names are used to replace the files, so no file may have such a name.
  if (parts.some((part) => part === "" || part === "." || part.startsWith("..") || part.includes("\0"))) {
    throw failedMountError(
      `the path ${JSON.stringify(path)} is not allowed: it must be relative and stay within the volume`,
    );
  }
  files.set(path, { bytes, mode, ...(user !== undefined && { user }) });
}

function downwardText(item: DownwardApiFile, pod: Pod, place: PodPlace): string {
  const { fieldRef, resourceFieldRef } = item;
  if (fieldRef !== undefined) {
    const value = resolveFieldRef(pod, place, fieldRef.fieldPath);
    if (value === undefined) throw failedMountError(`a pod has no field ${fieldRef.fieldPath}`);
    return value;
  }
  const { containerName, resource = "", divisor = "0" } = resourceFieldRef ?? {};
  const container = pod.spec.containers.find(({ name }) => name === containerName);
  const value = container && resourceValue(container, place, resource, divisor);
  if (value === undefined)
    throw failedMountError(`file ${item.path}: no resource ${resource} of container ${containerName}`);
  return value;
}

function textEntries(data: Readonly<Record<string, string>> | undefined): [string, Uint8Array][] {
  return Object.keys(data ?? {}).map((key) => [key, new TextEncoder().encode(ownValue(data, key) ?? "")]);
}

function base64Entries(data: Readonly<Record<string, string>> | undefined): [string, Uint8Array][] {
  return Object.keys(data ?? {}).map((key) => [key, Buffer.from(ownValue(data, key) ?? "", "base64")]);
}

export function failedMountError(message: string, cause?: unknown): StepError {
  return new StepError("FailedMount", message, { cause });
}
