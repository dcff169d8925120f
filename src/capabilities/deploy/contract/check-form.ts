/** Checks the input of the form, and fills in what the user has left to it. */
import { isImageName } from "#api/rules/images/image-name.ts";
import { configKey, dnsLabel, dnsSubdomain } from "#api/validation/names.ts";
import { toKubernetesName } from "#capabilities/compose/contract/convert/conversion.ts";
import { normalizePath } from "#capabilities/compose/contract/image-volumes.ts";
import { checkDevicePath } from "#capabilities/devices/contract/device-names.ts";
import { FieldError } from "#lib/errors.ts";
import { hashName } from "#lib/hash-name.ts";
import { splitShellWords } from "#lib/split-shell-words.ts";
import { chooseServicePorts, type HeldPorts, parsePort } from "./choose-ports.ts";
import {
  chooseApplicationName,
  type FolderRow,
  type ImageForm,
  nameLengthMax,
  type PortRow,
  type VariableRow,
} from "./image-form.ts";
import { checkBoards, type KnownBoard, readPlacement } from "./placement.ts";

export interface FleetContext {
  readonly heldPorts: HeldPorts;
  /** The host names that other applications have, each with its Ingress. */
  readonly heldNames: ReadonlyMap<string, string>;
  /** Undefined if the user may not see the boards. */
  readonly boards: readonly KnownBoard[] | undefined;
}

/** Returns the form without empty rows and open choices. Throws `FieldError` for the first field that is wrong. */
export function checkForm(form: ImageForm, context: FleetContext): ImageForm {
  const identity = checkIdentity(form);
  const ports = chooseServicePorts(form, context.heldPorts).map(({ containerPort, servicePort, protocol }) => ({
    port: String(containerPort),
    lanPort: form.reach === "lan" ? String(servicePort) : "",
    protocol,
  }));
  const site = checkSite(form, ports, context.heldNames);
  const placement = readPlacement(form);
  const variables = checkVariables(form.variables);
  const folders = checkFolders(form.folders, identity.name);
  const device = checkDevice(form);
  checkCommand(form.command);
  if (context.boards !== undefined) checkBoards(placement, device.device, context.boards);
  return { ...form, ...identity, ...site, ...device, ports, variables, folders };
}

/** Throws `FieldError`. */
export function checkIdentity(form: ImageForm): Pick<ImageForm, "image" | "name" | "namespace"> {
  const image = form.image.trim();
  if (image === "") throw new FieldError("image", "Enter the name of an image.");
  if (!isImageName(image))
    throw new FieldError("image", "The image's name is not valid. Write it like nginx:1.27 or ghcr.io/owner/name:tag.");
  const name = chooseApplicationName(form);
  if (toKubernetesName(name) !== name)
    throw new FieldError(
      "name",
      `The name must begin with a letter, and have at most ${nameLengthMax} small letters, digits and single hyphens.`,
    );
  const namespace = form.namespace.trim();
  if (dnsLabel(namespace) !== undefined) throw new FieldError("namespace", "Choose a namespace.");
  return { image, name, namespace };
}

function checkSite(
  form: ImageForm,
  ports: readonly PortRow[],
  heldNames: FleetContext["heldNames"],
): Pick<ImageForm, "hostName" | "webPort"> {
  const hostName = form.hostName.trim().toLowerCase();
  if (hostName === "") return { hostName, webPort: "" };
  if (dnsSubdomain(hostName) !== undefined || /^[\d.]+$/.test(hostName))
    throw new FieldError("hostName", "Enter only a host name, such as notes.local, without http:// and a port.");
  const holder = heldNames.get(hostName);
  if (holder !== undefined) throw new FieldError("hostName", `${hostName} is taken by ${holder}. Enter another name.`);
  const webPort = form.webPort.trim() || ports.find(({ protocol }) => protocol === "TCP")?.port;
  if (webPort === undefined)
    throw new FieldError("hostName", "A host name leads to a TCP port. Enter the port in the container above.");
  return { hostName, webPort: String(parsePort(webPort, "webPort")) };
}

function checkVariables(rows: readonly VariableRow[]): VariableRow[] {
  const names = new Set<string>();
  return rows.flatMap((row, index) => {
    const name = row.name.trim();
    const refuse = (message: string) => new FieldError(`variables.${index}.name`, message);
    if (name === "" && row.value === "") return [];
    if (name === "") throw refuse("A variable has a value but no name. Enter its name.");
    if (configKey(name) !== undefined)
      throw refuse(`"${name}" cannot be the name of a variable. Use letters, digits, "_", "-" and ".".`);
    if (names.has(name)) throw refuse(`There are two variables named ${name}. Remove one of them.`);
    names.add(name);
    return { ...row, name };
  });
}

/**
 * Names the volume of a folder after both, so that an application that is deployed again finds each folder's data. `/a-b` and
 * `/a/b` give the same name, so one that is `taken` gets a hash of the path.
 */
export function nameFolderVolume(application: string, path: string, taken: readonly string[]): string {
  const usual = toKubernetesName(`${application}/${path}`);
  if (!taken.map(toKubernetesName).includes(usual)) return usual;
  return toKubernetesName(`${usual}-${hashName(normalizePath(path))}`);
}

/** Returns the volume or the board's path of each row. One that a row names is never changed. */
export function chooseFolderSources(application: string, rows: readonly FolderRow[]): readonly string[] {
  const sources = rows.map(({ source }) => source.trim());
  for (const [index, { path }] of rows.entries()) {
    const taken = sources.filter((source) => /^\w/.test(source));
    if (path.trim() !== "") sources[index] ||= nameFolderVolume(application, normalizePath(path.trim()), taken);
  }
  return sources;
}

function checkFolders(rows: readonly FolderRow[], name: string): FolderRow[] {
  const paths = new Set<string>();
  const sources = chooseFolderSources(name, rows);
  return rows.flatMap((row, index) => {
    const refuse = (key: keyof FolderRow, message: string) => new FieldError(`folders.${index}.${key}`, message);
    if (row.path.trim() === "" && row.source.trim() === "") return [];
    const path = normalizePath(row.path.trim());
    if (!row.path.trim().startsWith("/") || path === "/" || path.includes(":"))
      throw refuse("path", "The folder to keep must be one full path in the container, such as /data.");
    if (paths.has(path)) throw refuse("path", `There are two rows for ${path}. Remove one of them.`);
    paths.add(path);
    const source = sources[index] ?? "";
    if (!/^(\w[\w.-]*|\/[^:]*)$/.test(source))
      throw refuse("source", "Enter the name of a volume, such as notes-data, or a full path on the board.");
    const gibibytes = source.startsWith("/") ? "" : row.gibibytes.trim().replace(",", ".");
    if (gibibytes !== "" && (!/^\d{1,6}(\.\d{1,10})?$/.test(gibibytes) || Number(gibibytes) === 0))
      throw refuse("gibibytes", "Enter the volume's size as a number of GiB, such as 1 or 0.5.");
    return { path, source, gibibytes };
  });
}

function checkDevice(form: ImageForm): Pick<ImageForm, "device" | "devicePath"> {
  const device = form.device.trim();
  if (device === "") return { device, devicePath: "" };
  if (dnsLabel(device) !== undefined)
    throw new FieldError("device", "Enter the device's name, such as zigbee, and not its path.");
  const devicePath = form.devicePath.trim();
  const problem = devicePath === "" ? undefined : checkDevicePath(devicePath);
  if (problem !== undefined) throw new FieldError("devicePath", `The device's path in the container ${problem}.`);
  return { device, devicePath };
}

function checkCommand(command: string): void {
  const { rest } = splitShellWords(command);
  if (rest === "") return;
  throw new FieldError(
    "command",
    /^['"\\]/.test(rest)
      ? `The command has a ${rest[0]} that is not closed. Close it.`
      : `The command has a ${rest[0]}, which needs a shell. Write it like this: sh -c 'first; second'`,
  );
}
