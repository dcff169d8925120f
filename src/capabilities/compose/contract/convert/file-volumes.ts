/** Files of the project as Secrets: bind mounts, `configs` and `secrets`. */
import { configKey } from "#api/validation/names.ts";
import { hashName } from "#lib/hash-name.ts";
import { fileAccessKey } from "../annotations.ts";
import { fileBytesMax } from "../load/read-file.ts";
import { type FileAccess, filePartSuffix } from "../mount-settings.ts";
import { baseName, type PathAccess, resolvePath } from "../project-files.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, omitIfEmpty, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { chooseOwner, readSentFile, type SentFile, type SentFiles } from "./sent-files.ts";

interface FileVolume extends SentFiles {
  /** The path in the project, or the name under `configs` or `secrets`. */
  readonly source: string;
  /** The volume's subfolder that holds the files. */
  readonly below?: string | undefined;
  /** Whether the files are copied into a claim, where the service may change them. */
  readonly isCopied?: boolean;
  /** The services that use the files. */
  readonly users: readonly Value[];
}

/** The endings of the names of a service's other Secrets. */
const takenEnding = /-(environment|variables|users|tls|compose-file)$/;

/** Returns the name of the pod's volume. */
export function addFileVolume(volume: FileVolume, mount: Value, pod: DraftPod, conversion: Conversion): string {
  const { source, files } = volume;
  const groups = splitLargeFile(files);
  const objects = groups.map((group, index) => {
    const usual = toKubernetesName(`${pod.name}-${source}${groups.length > 1 ? `-part-${index}` : ""}`);
    const name = takenEnding.test(usual) ? `${usual}-files` : usual;
    const content = encodeFiles(group);
    conversion.add({ apiVersion: "v1", kind: "Secret", name, origin: source, at: mount.at, app: pod.name }, content);
    pod.contents.push(content);
    return { name, items: listItems(group, volume) };
  });
  const name = pod.addVolume(source, toVolumeSource(objects));
  const access = describeAccess(volume, groups.length > 1);
  if (access !== undefined) pod.addToJsonAnnotation(fileAccessKey, name, access);
  return name;
}

function hasPrivatePath({ files, folders }: SentFiles): boolean {
  return [...files, ...folders].some(({ mode = 0o644 }) => (mode & 0o004) === 0);
}

/** Returns the files of each Secret. Only a single file can be too large for one. */
function splitLargeFile(files: readonly SentFile[]): (readonly SentFile[])[] {
  const large = files.find(({ bytes }) => bytes.length > fileBytesMax);
  if (large === undefined) return [files];
  return Array.from({ length: Math.ceil(large.bytes.length / fileBytesMax) }, (_, index) => [
    {
      ...large,
      path: `${large.path}${filePartSuffix}${index}`,
      bytes: large.bytes.subarray(index * fileBytesMax, (index + 1) * fileBytesMax),
    },
  ]);
}

function configKeyForPath(path: string): string {
  if (configKey(path) === undefined) return path;
  const name = baseName(path).replaceAll(/[^\w.-]/g, "_");
  return `${hashName(path)}-${name.slice(-60)}`;
}

function encodeFiles(files: readonly SentFile[]): Fields {
  const entries = files.map(({ path, bytes }) => [configKeyForPath(path), bytes.toBase64()]);
  return { data: omitIfEmpty(Object.fromEntries(entries)) };
}

function pathInVolume(path: string, { below }: FileVolume): string {
  return [below, path].filter(Boolean).join("/") || ".";
}

/** Returns undefined if the keys and the default mode say everything. */
function listItems(files: readonly SentFile[], volume: FileVolume): Fields[] | undefined {
  const items = files.map(({ path, mode }) => ({
    key: configKeyForPath(path),
    path: pathInVolume(path, volume),
    mode: mode === 0o644 ? undefined : mode,
  }));
  return items.every(({ key, path, mode }) => key === path && mode === undefined) ? undefined : items;
}

function toVolumeSource(secrets: readonly Fields[]): Fields {
  const [first, second] = secrets;
  return second === undefined
    ? { secret: { secretName: first?.["name"], items: first?.["items"] } }
    : { projected: { sources: secrets.map((secret) => ({ secret })) } };
}

/** Returns undefined if a plain volume of Kubernetes shows the files as they should be. */
function describeAccess(volume: FileVolume, hasParts: boolean): FileAccess | undefined {
  const { files, isCopied, users } = volume;
  const defaultOwner = isCopied || hasPrivatePath(volume) ? chooseOwner(users) : "0:0";
  // Without its owner, a folder's mode could lock the service out. So only a private folder keeps it then.
  const folders = volume.folders.filter(({ owner, mode }) => owner !== undefined || (mode & 0o005) !== 0o005);
  const owners = [...folders, ...files].map(({ path, owner = defaultOwner }) => ({ path, owner }));
  const owner = owners[0]?.owner ?? defaultOwner;
  const others = owners.filter((each) => each.owner !== owner);
  if (owner === "0:0" && others.length + folders.length === 0 && !hasParts && !isCopied) return undefined;
  return {
    owner,
    owners: omitIfEmpty(Object.fromEntries(others.map((each) => [pathInVolume(each.path, volume), each.owner]))),
    folders: omitIfEmpty(
      Object.fromEntries(folders.map(({ path, mode }) => [pathInVolume(path, volume), mode.toString(8)])),
    ),
  };
}

/** The mount of an item of a service's `secrets` or `configs`. */
export function secretOrConfigMount(
  section: "secrets" | "configs",
  grant: Value,
  pod: DraftPod,
  conversion: Conversion,
): Fields {
  const { model } = conversion.project;
  const source = grant.getRequired("source").text();
  const declared = model.getRequired(section).get(source) ?? grant.withData({}, source);
  const mountPath = resolvePath(section === "secrets" ? "/run/secrets" : "/", grant.get("target")?.text() ?? source);
  const kind = section === "secrets" ? "Secret" : "ConfigMap";
  const path = configKey(source) === undefined ? source : toKubernetesName(source);
  const mountOfVolume = (name: string) => ({ name, mountPath, subPath: path, readOnly: true });
  const external = readExternalName(declared);
  if (external !== undefined) {
    const create = `bramble -n ${conversion.namespace} create ${kind === "Secret" ? "secret generic" : "configmap"} ${external} --from-file=${path}=FILE`;
    conversion.note(declared, `${source} is external, so its pods wait until it exists: ${create}`);
    return mountOfVolume(
      pod.addVolume(
        source,
        kind === "Secret" ? { secret: { secretName: external } } : { configMap: { name: external } },
      ),
    );
  }
  const file = readGrantedFile(declared, grant, path, conversion);
  const volume: FileVolume = {
    source: `${kind === "Secret" ? "secret" : "config"} ${source}`,
    files: [file],
    folders: [],
    users: pod.services,
  };
  return mountOfVolume(addFileVolume(volume, grant, pod, conversion));
}

/** As with Docker Compose, a file keeps its own owner and mode. Where it has none, `uid`, `gid` and `mode` set them. */
function readGrantedFile(declared: Value, grant: Value, path: string, conversion: Conversion): SentFile {
  const file = declared.get("file");
  if (file !== undefined) {
    const sent = readSentFile(file.text(), path, file, conversion);
    return { ...sent, ...(sent.owner === undefined && readGrantedAccess(grant)) };
  }
  const variable = declared.get("environment");
  const content = declared.get("content");
  const text = variable === undefined ? content?.text() : conversion.project.variables(variable.text())?.text;
  if (text === undefined)
    throw (
      variable?.error(`the variable ${variable.at.written ?? variable.text()} is not set: set it in .env`) ??
      declared.error(`${declared.key} needs file, environment or content`)
    );
  return {
    path,
    bytes: new TextEncoder().encode(text),
    mode: 0o444,
    owner: "0:0",
    ...readGrantedAccess(grant),
  };
}

function readGrantedAccess(grant: Value): Partial<PathAccess> {
  const [uid, gid] = ["uid", "gid"].map((key) => grant.get(key)?.asCount());
  const written = grant.get("mode");
  const mode = typeof written?.data === "number" ? written.data : Number(`0o${written?.text().replace(/^0o/, "")}`);
  if (written !== undefined && !(Number.isInteger(mode) && mode >= 0))
    throw written.error(`mode is ${written.quotedText()}: write an octal number such as 0440`);
  return {
    ...(written !== undefined && { mode: mode & 0o777 }),
    ...((uid ?? gid) !== undefined && { owner: `${uid ?? 0}:${gid ?? 0}` }),
  };
}

/** The name in the fleet of an external volume, secret or config. */
export function readExternalName(declared: Value): string | undefined {
  const external = declared.get("external");
  if (external === undefined || !(external.isMap || external.asBoolean())) return undefined;
  const name = declared.get("name");
  return toKubernetesName(((external.isMap ? external.get("name") : undefined) ?? name)?.text() ?? declared.key);
}
