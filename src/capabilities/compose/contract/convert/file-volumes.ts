/** Files of the project as ConfigMaps and Secrets: bind mounts, `configs` and `secrets`. */
import { configKey } from "../../../../api/validation/names.ts";
import { hashName } from "../../../../lib/hash-name.ts";
import { fileBytesMax } from "../load/read-file.ts";
import { baseName, resolvePath } from "../project-files.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, omitIfEmpty, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

export interface ProjectFile {
  /** The file's path within its volume. */
  readonly path: string;
  readonly bytes: Uint8Array;
  readonly mode?: number | undefined;
}

const entriesMax = 500;
/** Files that tools on the user's computer leave behind. */
const ignoredNames = [".git", ".gitkeep", ".gitignore", ".DS_Store", "Thumbs.db"];

/** All files below a folder; undefined if they do not fit into a ConfigMap. */
export function readSmallFolder(
  folder: string,
  mount: Value,
  { project: { reader } }: Conversion,
): ProjectFile[] | undefined {
  const found: string[] = [];
  let entries = 0;
  let bytes = 0;
  const folders = [""];
  for (const below of folders) {
    for (const name of reader
      .list(resolvePath(folder, below), mount.at)
      .filter((each) => !ignoredNames.includes(each))) {
      const stat = reader.stat(`${folder}/${below}${name}`, mount.at);
      if (stat?.type === "folder") folders.push(`${below}${name}/`);
      if (stat?.type === "file") found.push(`${below}${name}`);
      bytes += stat?.type === "file" ? stat.size : 0;
      entries += 1;
      if (entries > entriesMax || bytes > fileBytesMax) return undefined;
    }
  }
  return found.map((path) => projectFile(path, reader.readBytes(`${folder}/${path}`, mount.at)));
}

/** Marks scripts and programs as executable by content: file modes differ between git, Windows and a browser. */
export function projectFile(path: string, bytes: Uint8Array): ProjectFile {
  const start = new TextDecoder().decode(bytes.subarray(0, 4));
  return {
    path,
    bytes,
    mode: start.startsWith("#!") || start === "\x7fELF" || path.endsWith(".sh") ? 0o755 : undefined,
  };
}

interface FileVolume {
  readonly kind: "ConfigMap" | "Secret";
  /** The path in the project, or the name under `configs` or `secrets`. */
  readonly source: string;
  readonly files: readonly ProjectFile[];
  /** The volume's subfolder that holds the files. */
  readonly below?: string | undefined;
}

/** Returns the name of the pod's volume. If any file was encrypted or seems to hold a credential, the whole volume is a Secret. */
export function addFileVolume(volume: FileVolume, mount: Value, pod: DraftPod, conversion: Conversion): string {
  const { source, files, below } = volume;
  const texts = files.map(({ bytes }) => decodePlainUtf8(bytes));
  const hasKeys = files.some(
    ({ path }, index) => /(^|[/.])env$|secret|passw/i.test(path) || texts[index]?.includes("PRIVATE KEY-----"),
  );
  const wasEncrypted = files.some(({ bytes }) => conversion.project.reader.isDecrypted(bytes));
  const kind = hasKeys || wasEncrypted ? "Secret" : volume.kind;
  const configKeyForPath = (path: string) =>
    configKey(path) === undefined
      ? path
      : `${hashName(path)}-${baseName(path)
          .replaceAll(/[^\w.-]/g, "_")
          .slice(-60)}`;
  const entries = files.map(({ path, bytes }, index) => {
    const text = kind === "ConfigMap" ? texts[index] : undefined;
    return {
      isBinary: kind === "ConfigMap" && text === undefined,
      entry: [configKeyForPath(path), text ?? encodeBase64(bytes)],
    };
  });
  const dataOf = (isBinary: boolean) =>
    omitIfEmpty(Object.fromEntries(entries.filter((each) => each.isBinary === isBinary).map(({ entry }) => entry)));
  const content = { data: dataOf(false), binaryData: dataOf(true) };
  const name = toKubernetesName(`${pod.name}-${source}`);
  conversion.add({ apiVersion: "v1", kind, name, origin: source, at: mount.at, app: pod.name }, content);
  pod.contents.push(content);
  const isPlain =
    below === undefined && files.every(({ path, mode }) => configKeyForPath(path) === path && mode === undefined);
  const items = isPlain
    ? undefined
    : files.map(({ path, mode }) => ({
        key: configKeyForPath(path),
        path: below === undefined ? path : `${below}/${path}`,
        mode,
      }));
  return pod.addVolume(
    source,
    kind === "Secret" ? { secret: { secretName: name, items } } : { configMap: { name, items } },
  );
}

/** The mount of an item of a service's `secrets` or `configs`. */
export function secretOrConfigMount(
  section: "secrets" | "configs",
  grant: Value,
  pod: DraftPod,
  conversion: Conversion,
): Fields {
  const { model, reader, variables } = conversion.project;
  const source = grant.getRequired("source").text();
  const declared = model.getRequired(section).get(source) ?? grant.withData({}, source);
  const mountPath = resolvePath(section === "secrets" ? "/run/secrets" : "/", grant.get("target")?.text() ?? source);
  const kind = section === "secrets" ? "Secret" : "ConfigMap";
  const path = configKey(source) === undefined ? source : toKubernetesName(source);
  const mountOfVolume = (name: string) => ({ name, mountPath, subPath: path, readOnly: true });
  const external = readExternalName(declared);
  if (external !== undefined) {
    const create = `kubectl -n ${conversion.namespace} create ${kind === "Secret" ? "secret generic" : "configmap"} ${external} --from-file=${path}=FILE`;
    conversion.note(declared, `${source} is external, so its pods wait until it exists: ${create}`);
    return mountOfVolume(
      pod.addVolume(
        source,
        kind === "Secret" ? { secret: { secretName: external } } : { configMap: { name: external } },
      ),
    );
  }
  const file = declared.get("file");
  const variable = declared.get("environment");
  const content = declared.get("content");
  const { text, isSecret = false } =
    (variable === undefined ? { text: content?.text(), isSecret: content?.at.isSecret } : variables(variable.text())) ??
    {};
  if (file === undefined && text === undefined)
    throw (
      variable?.error(`the variable ${variable.text()} is not set: set it in .env`) ??
      declared.error(`${source} needs file, environment or content`)
    );
  const bytes = file === undefined ? new TextEncoder().encode(text ?? "") : reader.readBytes(file.text(), file.at);
  const files = [{ path, bytes, mode: worldReadableMode(grant) ?? projectFile(path, bytes).mode }];
  return mountOfVolume(
    addFileVolume(
      { kind: isSecret ? "Secret" : kind, source: `${kind === "Secret" ? "secret" : "config"} ${source}`, files },
      grant,
      pod,
      conversion,
    ),
  );
}

/** Returns the requested mode only if everyone may read the file, because mounted files belong to root. */
function worldReadableMode(grant: Value): number | undefined {
  const written = grant.map().get("mode");
  if (written === undefined) return undefined;
  const mode = typeof written.data === "number" ? written.data : Number.parseInt(written.text(), 8);
  return mode <= 0o777 && (mode & 0o004) !== 0 && grant.get("mode") ? mode : undefined;
}

/** The name in the fleet of an external volume, secret or config. */
export function readExternalName(declared: Value): string | undefined {
  const external = declared.get("external");
  if (external === undefined || !(external.isMap || external.asBoolean())) return undefined;
  const name = declared.get("name");
  return toKubernetesName(((external.isMap ? external.get("name") : undefined) ?? name)?.text() ?? declared.key);
}

function decodePlainUtf8(bytes: Uint8Array): string | undefined {
  const text = new TextDecoder().decode(bytes);
  return /[\0\uFFFD]/.test(text) || bytes[0] === 0xef ? undefined : text;
}

export function encodeBase64(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
