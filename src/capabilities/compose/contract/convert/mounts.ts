/** A service's mounts: named volumes, bind mounts and memory. */
import { namePerBoardClaim } from "#api/rules/volumes/per-board-claims.ts";
import { assert } from "#lib/assert.ts";
import { isWithin } from "#lib/is-within.ts";
import {
  composeClaimSpec,
  copyAnnotation,
  fillAnnotation,
  requiredPathsAnnotation,
  sizeLabel,
} from "../annotations.ts";
import { baseName, relativePath, resolvePath } from "../project-files.ts";
import type { Value } from "../value.ts";
import { type Conversion, type Fields, toKubernetesName } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";
import { needsDecryptedCopy } from "./encrypted-mounts.ts";
import { addFileVolume, readExternalName, secretOrConfigMount } from "./file-volumes.ts";
import { followBuild } from "./image.ts";
import { addTmpfs, convertSharedMemory, convertTmpfsItem, convertTmpfsVolume } from "./memory-mounts.ts";
import { readSentFile, readSmallFolder } from "./sent-files.ts";
import { type Part, toReferences } from "./swarm-syntax.ts";

interface Mount {
  readonly value: Value;
  readonly mountPath: string;
  readonly readOnly: true | undefined;
  readonly pod: DraftPod;
  readonly conversion: Conversion;
}

/** Paths that every board has, and that hold no data of an application. */
const systemPath =
  /^\/($|(dev|proc|sys|run|lib|boot|usr\/(lib|bin|share)|var\/(run|log|lib\/(docker|dbus)))(\/|$)|etc($|\/(localtime|timezone|machine-id|os-release|hostname|hosts|passwd|group|ssl\/certs)(\/|$)))/;

export function isEngineSocket(path: string): boolean {
  return /\/(docker|podman)\.sock$/.test(path);
}

export function convertMounts(service: Value, pod: DraftPod, conversion: Conversion): Fields[] {
  const shm = service.get("shm_size");
  const mounts: Fields[] = [
    ...collectServiceVolumes(service, conversion).map(({ value, owner, isReadOnly }) => {
      const readOnly = value.get("read_only")?.asBoolean() || isReadOnly || undefined;
      return convertMount({ value, mountPath: value.getRequired("target").text(), readOnly, pod, conversion }, owner);
    }),
    ...service.itemsAt("tmpfs").map((item) => convertTmpfsItem(item, pod, conversion)),
    ...(shm === undefined ? [] : [convertSharedMemory(shm, pod)]),
    ...(["secrets", "configs"] as const).flatMap((key) =>
      service.itemsAt(key).map((grant) => secretOrConfigMount(key, grant, pod, conversion)),
    ),
  ];
  return [...new Map(mounts.map((mount) => [mount["mountPath"], mount])).values()];
}

/** Lists the items of the service's `volumes`, and those that it has from `volumes_from`. */
export function listMounts(service: Value, conversion: Conversion): Value[] {
  return collectServiceVolumes(service, conversion).map(({ value }) => value);
}

interface ServiceVolume {
  readonly value: Value;
  readonly owner: Value;
  readonly isReadOnly: boolean;
}

/** Cache by service, because chains of `volumes_from` may reach a service in many ways. */
const knownVolumes = new WeakMap<Value, readonly ServiceVolume[]>();

/** The service's volumes, including those from `volumes_from`. */
function collectServiceVolumes(service: Value, conversion: Conversion): readonly ServiceVolume[] {
  const known = knownVolumes.get(service);
  if (known !== undefined) return known;
  const inherited = service.itemsAt("volumes_from").flatMap((from) => {
    const [name, mode] = from.text().split(":");
    const other = conversion.project.services.find(({ key }) => key === name);
    if (other === undefined)
      throw from.error(`volumes_from names ${from.quotedText()}, which is not a service: use a named volume`);
    return collectServiceVolumes(other, conversion).map((each) => ({
      ...each,
      isReadOnly: each.isReadOnly || mode === "ro",
    }));
  });
  const all = [
    ...inherited,
    ...service.itemsAt("volumes").map((value) => ({ value, owner: service, isReadOnly: false })),
  ];
  const unique = [...new Map(all.map((each) => [each.value.getRequired("target").text(), each])).values()];
  knownVolumes.set(service, unique);
  return unique;
}

function convertMount(mount: Mount, owner: Value): Fields {
  const { value, mountPath, pod } = mount;
  const type = value.getRequired("type").text();
  // Ignored: both options matter only on other operating systems.
  value.get("consistency");
  value.get("bind", "selinux");
  // No container sees the labels of its volumes.
  value.get("volume", "labels")?.toPlainData();
  if (type === "bind") return convertBindMount(mount, value.getRequired("source").text());
  if (type === "volume") return convertVolumeMount(mount, owner);
  if (type === "image") {
    const reference = value.getRequired("source").text();
    followBuild(reference, pod, mount.conversion);
    const name = pod.addVolume(baseName(mountPath), { image: { reference } });
    return { name, mountPath, subPath: value.get("image", "subpath")?.text() };
  }
  if (type !== "tmpfs")
    throw value.error(`a mount of type ${type} is not possible on a board: use volume, bind, tmpfs or image`);
  return convertTmpfsVolume(value, pod, mount.conversion);
}

function convertVolumeMount(mount: Mount, owner: Value): Fields {
  const { value, mountPath, readOnly, pod, conversion } = mount;
  const source = value.get("source")?.text() || undefined;
  const declared =
    (source && conversion.project.model.getRequired("volumes").get(source)) || value.withData({}, source);
  const subPath = value.get("volume", "subpath")?.text();
  const copies = value.get("volume", "nocopy")?.asBoolean() !== true && subPath === undefined;
  const external = readExternalName(declared);
  const elsewhere = convertDriverVolume(mount, declared);
  if (elsewhere !== undefined) return { ...elsewhere, subPath };
  const claim = external ?? toKubernetesName(source ?? `${owner.key}${mountPath}`);
  if (external !== undefined) conversion.shared.set(claim, { name: claim, isExternal: true });
  const name = pod.isGlobal ? pod.addPerBoardClaim(claim, readClaimSize(declared)) : pod.addClaim(claim);
  if (copies) pod.addToAnnotation(fillAnnotation, name);
  if (external !== undefined)
    conversion.note(
      declared,
      `${source} is the claim ${showClaim(claim, pod)} of this namespace, which begins empty, and not Docker's external volume: fill it with \`bramble volume restore\``,
    );
  if (source !== undefined)
    warnOfUnusedDockerVolume(declared, showClaim(claim, pod, conversion.options.board), conversion);
  const written = source === undefined || external !== undefined ? undefined : declared.get("name");
  if (pod.isGlobal) {
    if (written !== undefined && conversion.options.namespace !== undefined)
      conversion.note(
        written,
        `global services share no volume by its name: to share it, declare ${claim} as external in the other project`,
      );
    // The leader creates each board's claim with that board's pod.
    return { name, mountPath, subPath, readOnly };
  }
  if (source === undefined && pod.replicas > 1)
    conversion.note(
      value,
      `all replicas share the volume at ${mountPath}, on one board: to give each its own, remove this mount and name the path as a VOLUME of the image`,
    );
  if (written !== undefined) {
    conversion.shared.set(claim, { name: toKubernetesName(written.text()), isExternal: false });
    if (conversion.options.namespace === undefined)
      conversion.note(
        written,
        "only projects in one namespace share a volume by its name: to share it, apply them with the same -n",
      );
  }
  const origin = source === undefined ? `${mountPath} of ${owner.key}` : `the volume ${source}`;
  addClaim(claim, origin, declared, conversion, readClaimSize(declared));
  return { name, mountPath, subPath, readOnly };
}

/** The name by which a person finds the pod's claim. */
function showClaim(claim: string, { isGlobal }: DraftPod, board = "BOARD"): string {
  return isGlobal ? namePerBoardClaim(claim, board) : claim;
}

/** Refuses a volume that cannot be shared as written: a global service has one on each board, and any other has one in all. */
export function refuseDividedVolumes(pods: readonly DraftPod[]): void {
  for (const { main, claims } of pods.filter(({ isGlobal }) => !isGlobal))
    for (const claim of claims) {
      const global = pods.find((other) => other.perBoardClaims.has(claim))?.main.key;
      if (global !== undefined)
        throw main.error(
          `${main.key} would not see what ${global} writes to ${claim}, because each board has its own for that global service: make both global or neither, or give each a volume of its own`,
        );
    }
}

/** Converts a volume whose `driver_opts` make it a bind mount, a tmpfs or an NFS mount. */
function convertDriverVolume(mount: Mount, declared: Value): Fields | undefined {
  const { mountPath, readOnly, pod, conversion } = mount;
  const driver = declared.get("driver");
  if (driver !== undefined && driver.text() !== "local")
    throw driver.error(
      `boards have no volume driver ${driver.text()}: mount the storage on a board, and use a bind mount`,
    );
  const options = declared.get("driver_opts");
  if (options === undefined || options.map().size === 0) return undefined;
  const [type = "", device = "", flags = ""] = ["type", "device", "o"].map((key) => options.get(key)?.text());
  if (/\br?bind\b/.test(flags)) return mountHostPath(mount, resolvePath(conversion.project.folder, device));
  // Unlike a service's `tmpfs`, a volume allows programs by default.
  if (type === "tmpfs")
    return addTmpfs(options, mountPath, ["exec", ...flags.split(","), readOnly ? "ro" : ""], pod, conversion);
  const server = /\baddr=([^,]+)/.exec(flags)?.[1] ?? device.split(":")[0];
  if (!type.startsWith("nfs") || !server)
    throw options.error(
      `boards cannot mount this volume of type ${type}: mount it in /etc/fstab of a board, and use a bind mount`,
    );
  const others = flags.split(",").filter((flag) => !/^(|rw|ro|addr=.*)$/.test(flag));
  if (others.length > 0)
    conversion.note(
      options,
      `the NFS options ${others.map((flag) => flag.split("=", 1)).join(",")} have no effect: a PersistentVolume can have mountOptions`,
    );
  const nfs = {
    server,
    path: device.slice(device.indexOf(":") + 1),
    readOnly: flags.split(",").includes("ro") || undefined,
  };
  return { name: pod.addVolume(declared.key, { nfs }), mountPath, readOnly };
}

/** Tells users who migrate from Docker on the same board where their old data is. */
function warnOfUnusedDockerVolume(declared: Value, claim: string, conversion: Conversion): void {
  const { project, options, namespace } = conversion;
  if (options.isOnBoard !== true) return;
  const name =
    declared.map().get("name")?.text() ?? (declared.get("external") ? declared.key : `${project.name}_${declared.key}`);
  const folder = `/var/lib/docker/volumes/${name}/_data`;
  try {
    if (project.reader.files.stat(folder) === undefined) return;
  } catch {
    // Skip the note if Docker's volume directory is unreadable, as it is for everybody but root.
    return;
  }
  conversion.note(
    declared,
    `Docker's volume ${name} is not used. To import its data: ${restoreCommand(folder, claim, namespace)}`,
  );
}

function restoreCommand(folder: string, claim: string, namespace: string): string {
  return `tar -C ${JSON.stringify(folder)} -cf data.tar . && bramble volume restore -n ${namespace} ${claim} data.tar`;
}

export function addClaim(name: string, origin: string, { at }: Value, conversion: Conversion, storage?: string): void {
  const spec = storage === undefined ? composeClaimSpec : { ...composeClaimSpec, resources: { requests: { storage } } };
  conversion.add({ apiVersion: "v1", kind: "PersistentVolumeClaim", name, origin, at }, { spec });
}

function readClaimSize(declared: Value): string | undefined {
  const labels = declared.map().get("labels");
  const size = labels?.isMap ? labels.map().get(sizeLabel) : undefined;
  if (size !== undefined && !/^[1-9]\d{0,9}[MGT]i?$/.test(size.text()))
    throw size.error(`${sizeLabel} is ${size.quotedText()}: write a size such as 500Mi or 5Gi`);
  return size?.text();
}

function convertBindMount(mount: Mount, written: string): Fields {
  const source = resolvePath("/", written);
  const { value, pod, conversion } = mount;
  const parts = conversion.templates.get(value.getRequired("source"));
  if (parts !== undefined) return mountPathOfPod(mount, parts);
  const { folder, home } = conversion.project;
  const isOfProject =
    value.getRequired("source").isRelativePath ||
    (folder !== "/" && isWithin(source, folder) && !systemPath.test(source));
  const isInPlace = conversion.options.isOnBoard === true && !pod.isGlobal;
  if (!isOfProject || (isInPlace && !needsDecryptedCopy(source, value, conversion)))
    return mountHostPath(mount, source);
  const isOfHome = !isWithin(source, resolvePath(folder, "..")) && isWithin(source, home);
  // If the whole project folder is mounted, everything below it must be in the same claim.
  const isWhole = conversion.project.services.some((service) =>
    service
      .itemsAt("volumes")
      .some((other) => other.get("source")?.text() === folder && !other.get("read_only")?.asBoolean()),
  );
  if (isWhole && source !== folder && isWithin(source, folder))
    return mountProjectPath(mount, source, `./${relativePath(folder, source)}`);
  return mountProjectPath(
    mount,
    source,
    isOfHome ? `home/${relativePath(home, source)}` : relativePath(folder, source),
  );
}

function mountHostPath({ value, mountPath, readOnly, pod, conversion }: Mount, path: string): Fields {
  if (isEngineSocket(path))
    conversion.note(
      value,
      "Docker's socket makes this service root on its board. It sees only that board's containers, and Bramble undoes changes to them: remove the service if it updates or restarts containers",
    );
  if (!systemPath.test(path)) pod.dataPaths.set(path, value);
  const propagation = value.get("bind", "propagation")?.text() ?? "";
  const isPrivileged = pod.services.every((service) => service.get("privileged")?.asBoolean());
  if (/shared/.test(propagation) && !isPrivileged)
    conversion.note(value, "mounts that the container makes do not reach the board: that needs privileged: true");
  const mountPropagation =
    /shared/.test(propagation) && isPrivileged
      ? "Bidirectional"
      : /shared|slave/.test(propagation)
        ? "HostToContainer"
        : undefined;
  const hostPath = { path, type: isEngineSocket(path) ? "Socket" : undefined };
  const name = pod.addVolume(baseName(path) || "root", { hostPath });
  if (!mayCreatePath(value) && hostPath.type === undefined) pod.addToAnnotation(requiredPathsAnnotation, name);
  return { name, mountPath, readOnly, mountPropagation };
}

/** As with Docker Compose, the long syntax creates a missing path too, unless it says otherwise. */
function mayCreatePath(mount: Value): boolean {
  return mount.get("bind", "create_host_path")?.asBoolean() !== false;
}

/** Mounts a path with Swarm's templates. Its volume is the last folder that is the same for all pods. */
function mountPathOfPod(mount: Mount, [first, ...others]: readonly Part[]): Fields {
  assert(typeof first === "string", "an absolute path begins with a slash");
  const folderLength = first.lastIndexOf("/") + 1;
  const folder = resolvePath("/", first.slice(0, folderLength));
  if (!mayCreatePath(mount.value) || mount.value.get("bind", "propagation") !== undefined)
    mount.conversion.note(
      mount.value,
      `with a template in the path, the options under bind apply only to ${folder}, and the rest of the path is created: mount that folder itself`,
    );
  return { ...mountHostPath(mount, folder), subPathExpr: toReferences([first.slice(folderLength), ...others]) };
}

/** Mounts a path from another machine than the pod's board: files become a Secret, and data goes in a claim. */
function mountProjectPath(mount: Mount, source: string, shown: string): Fields {
  const { value, conversion } = mount;
  const type = conversion.project.reader.stat(source, value.at)?.type;
  if (type === undefined) {
    if (!mayCreatePath(value) || /\w\.(?!d$)[a-z]\w{0,4}$/.test(shown) || !isWritableByAnyService(source, conversion))
      conversion.note(
        value,
        `${shown} does not exist, so an empty folder is mounted: if it should have content, create it and apply again`,
      );
    return mountDataFolder(mount, shown).fields;
  }
  value.get("bind", "create_host_path");
  return type === "folder" ? mountProjectFolder(mount, source, shown) : mountProjectFile(mount, source, shown);
}

function mountProjectFile(mount: Mount, source: string, shown: string): Fields {
  const { value, mountPath, pod, conversion } = mount;
  const name = baseName(source);
  const files = [readSentFile(source, name, value, conversion)];
  const volume = { source: shown, files, folders: [], users: listUsers(source, conversion) };
  // A claim would keep all replicas on one board, and most mounts without `:ro` are never written.
  if (pod.isGlobal || pod.replicas > 1 || !isWritableByAnyService(source, conversion)) {
    warnIfWritable(mount, shown);
    return { name: addFileVolume(volume, value, pod, conversion), mountPath, subPath: name, readOnly: true };
  }
  const isInFolder = /^(\.\.\/)*(?!\.\.\/)[^/]+\//.test(shown);
  const { fields, claim, subPath = name } = mountDataFolder(mount, shown, isInFolder ? "folder" : "file");
  const below = subPath.slice(0, -name.length - 1) || undefined;
  const sent = addFileVolume({ ...volume, below, isCopied: true }, value, pod, conversion);
  pod.addToAnnotation(copyAnnotation, `${sent}=${pod.addClaim(claim)}`);
  return { ...fields, subPath };
}

function mountProjectFolder(mount: Mount, source: string, shown: string): Fields {
  const { value, mountPath, pod, conversion } = mount;
  const sent = readSmallFolder(source, value, conversion);
  const users = listUsers(source, conversion);
  const volume = sent && { source: shown === "." ? "files" : shown, users, ...sent };
  // A mount inside a read-only folder fails unless its mount point exists.
  const hasInner = pod.services.some((service) =>
    service.itemsAt("volumes").some((other) => other.getRequired("target").text().startsWith(`${mountPath}/`)),
  );
  if (volume?.files.length && (pod.isGlobal || !(hasInner || isWritableByAnyService(source, conversion)))) {
    warnIfWritable(mount, shown);
    return { name: addFileVolume(volume, value, pod, conversion), mountPath, readOnly: true };
  }
  const { fields, claim, subPath } = mountDataFolder(mount, shown);
  if (volume === undefined) {
    const top = subPath === undefined ? source : source.slice(0, -subPath.length - 1);
    conversion.note(
      value,
      `${shown} has more than 1 MB or 500 files, so it is not sent. To fill its claim: ${restoreCommand(top, showClaim(claim, pod), conversion.namespace)}`,
    );
  } else if (volume.files.length > 0) {
    const name = addFileVolume({ ...volume, below: subPath, isCopied: true }, value, pod, conversion);
    pod.addToAnnotation(copyAnnotation, `${name}=${pod.addClaim(claim)}`);
  }
  return fields;
}

function warnIfWritable({ value, readOnly, conversion }: Mount, shown: string): void {
  if (!readOnly)
    conversion.note(value, `${shown} is read-only, because the service may run on several boards: add :ro`);
}

/** Lists a service's bind mounts that contain `path` or lie within it. */
function listOverlappingMounts(path: string, service: Value): Value[] {
  return service.itemsAt("volumes").filter((mount) => {
    const source = mount.get("type")?.text() === "bind" ? resolvePath("/", mount.getRequired("source").text()) : "/";
    return source !== "/" && (isWithin(path, source) || isWithin(source, path));
  });
}

function listUsers(path: string, { project }: Conversion): Value[] {
  return project.services.filter((service) => listOverlappingMounts(path, service).length > 0);
}

function isWritableByAnyService(path: string, { project }: Conversion): boolean {
  return project.services.some((service) =>
    listOverlappingMounts(path, service).some((mount) => !mount.get("read_only")?.asBoolean()),
  );
}

/** One claim for each folder beside the Compose file, so that `./app` and `./app/data` see the same files. */
function mountDataFolder(mount: Mount, shown: string, kind: "folder" | "file" = "folder") {
  const { value, mountPath, readOnly, pod, conversion } = mount;
  const [, top = shown, subPath] = /^((?:\.\.\/)*[^/]+)(?:\/(.+))?$/s.exec(shown) ?? [];
  const claim = toKubernetesName(top === "." ? "folder" : `${kind}-${top.replaceAll("..", "up")}`);
  if (pod.isGlobal)
    return { claim, subPath, fields: { name: pod.addPerBoardClaim(claim), mountPath, subPath, readOnly } };
  pod.hasFolderClaim = true;
  addClaim(claim, `the ${kind} ${top}`, value, conversion);
  return { claim, subPath, fields: { name: pod.addClaim(claim), mountPath, subPath, readOnly } };
}
