/** Decides which files of a boot partition must change so that its system installs Bramble. Does no I/O. */
import { parseDocument } from "yaml";
import { findUnquotedValues } from "#api-machinery/yaml/unquoted-values.ts";
import { parseYaml } from "#api-machinery/yaml/yaml-document.ts";
import { bootFileName } from "#cli/boot-file.ts";
import { withMemoryCgroup } from "#doctor/kernel-command-line.ts";
import { UsageError } from "#lib/errors.ts";
import { textOfBytes, UnreadableTextError } from "#lib/text-of-bytes.ts";
import { firstRunLine, hookName, installFolder, ownMark, vendorData } from "./card-scripts.ts";

export interface Card {
  /** The folder at which the partition is mounted. */
  readonly path: string;
  /** The names of the files and folders at the top of the partition. */
  readonly names: readonly string[];
  /** The contents of the partition's settings files (`settingsNames` and `bramble.yaml`), by name. */
  readonly files: ReadonlyMap<string, Uint8Array>;
}

export interface CardFile {
  readonly name: string;
  readonly content: string | Uint8Array;
}

export interface CardPlan {
  /** The files to write, in this order. */
  readonly files: readonly CardFile[];
  /** Changes and problems that the user should know of. */
  readonly notes: readonly string[];
}

const cloudInitNames = ["user-data", "meta-data", "network-config"];
/** The files with the kernel command line. Ubuntu 25.10 and later use the second one. */
const commandLineNames = ["cmdline.txt", "current/cmdline.txt"];
const hookPath = `${installFolder}/${hookName}`;
export const settingsNames = [...cloudInitNames, ...commandLineNames, "vendor-data", "firstrun.sh", hookPath];

/** Whether the card has one of Bramble's own system images. These include the program, and need only `bramble.yaml`. */
export function hasOwnImage({ names }: Card): boolean {
  return names.includes("bramble.example.yaml");
}

/** Plans the changes to a card with a stock system. Throws `UsageError` if that system would not install Bramble. */
export function planCard(card: Card): CardPlan {
  const hasCloudInit = card.files.has("user-data") && card.files.has("meta-data");
  const hasFirstRun = card.files.has("firstrun.sh") && commandLineNames.some((name) => startsFirstRun(card, name));
  // A card that was prepared before is usable without `firstrun.sh`, which installed the service and deleted itself.
  const wasPrepared = readCardText(card, hookPath).includes(ownMark);
  if (!hasCloudInit && !hasFirstRun && !wasPrepared) throw new UsageError(explainUnusable(card));
  // Compare in lower case, because the FAT file system ignores the case of names.
  if (!wasPrepared && card.names.some((name) => name.toLowerCase() === installFolder))
    throw new UsageError(`${card.path} has a ${installFolder} of its own, and Bramble needs that name: move it away`);
  if (card.names.some((name) => /^kernel7l?\.img$/.test(name)))
    throw new UsageError(`${card.path} has a 32-bit system, on which Bramble does not run: write the 64-bit system`);
  const plans = [
    ...(hasCloudInit ? [...cloudInitNames.map((name) => planEncoding(card, name)), planVendorData(card)] : []),
    ...(hasFirstRun ? [planFirstRun(card)] : []),
    ...commandLineNames.map((name) => planCommandLine(card, name)),
  ];
  return { files: plans.flatMap(({ files }) => files), notes: plans.flatMap(({ notes }) => notes) };
}

/** Returns a warning for each settings file whose name has a wrong ending, such as the `.txt` that Notepad adds. */
export function findMisnamedFiles({ names }: Card): readonly string[] {
  const removeEndings = (name: string) => name.toLowerCase().replace(/(\.(txt|ya?ml))+$/, "");
  return names.flatMap((name) => {
    const meant = [bootFileName, ...cloudInitNames].find((each) => removeEndings(each) === removeEndings(name));
    if (meant === undefined || meant === name.toLowerCase()) return [];
    return `warning: the board will ignore ${name}: if it holds your settings, rename it to ${meant}, and run this command again`;
  });
}

/** The text of a file with Unix line ends; empty if the file is missing. Throws `UsageError`. */
export function readCardText({ path, files }: Card, name: string): string {
  try {
    return textOfBytes(files.get(name) ?? new Uint8Array()).replaceAll(/\r\n?/g, "\n");
  } catch (cause) {
    if (!(cause instanceof UnreadableTextError)) throw cause;
    throw new UsageError(`${name} in ${path} cannot be read: ${cause.message}`, { cause });
  }
}

const unchanged: CardPlan = { files: [], notes: [] };

function startsFirstRun(card: Card, name: string): boolean {
  return /\bsystemd\.run=\S*firstrun\.sh/.test(readCardText(card, name));
}

function explainUnusable({ path, names }: Card): string {
  if (!names.includes("config.txt"))
    return `${path} is not a boot partition: give the card's folder that holds config.txt, usually bootfs or system-boot; if the card has none, write it with Raspberry Pi Imager and insert it again`;
  return `${path} has neither cloud-init's user-data and meta-data nor Imager's firstrun.sh, so the board would install nothing: write the card again with a user in Imager's settings, or start the board and use \`bramble boards add\``;
}

/** Converts a cloud-init file to plain UTF-8 if needed: a byte-order mark, UTF-16 or CRLF in a script would break it. */
function planEncoding(card: Card, name: string): CardPlan {
  const bytes = card.files.get(name);
  if (bytes === undefined || isGzip(bytes)) return unchanged;
  const text = readCardText(card, name);
  const saved = Buffer.from(bytes).toString();
  const isReadable = saved === text || (!text.startsWith("#!") && saved.replaceAll("\r\n", "\n") === text);
  if (isReadable) return unchanged;
  const original = unusedName(card, `${name}.original`);
  return {
    files: [
      { name: original, content: bytes },
      { name, content: text },
    ],
    notes: [`${name} is now saved as plain UTF-8, because cloud-init would have ignored it; your file is ${original}`],
  };
}

function isGzip([first, second]: Uint8Array): boolean {
  return first === 0x1f && second === 0x8b;
}

function unusedName({ names }: Card, wanted: string): string {
  let name = wanted;
  for (let number = 2; names.includes(name); number += 1) name = `${wanted}-${number}`;
  return name;
}

function planVendorData(card: Card): CardPlan {
  const present = readCardText(card, "vendor-data");
  if (present.trim() !== "" && !present.includes(ownMark))
    throw new UsageError(
      `${card.path} has a vendor-data of its own, and Bramble needs that file: move its content to user-data, and delete it`,
    );
  return { files: [{ name: "vendor-data", content: vendorData }], notes: checkUserData(card) };
}

/** Returns warnings. Throws `UsageError` if the user's settings keep cloud-init from running `vendor-data`. */
function checkUserData(card: Card): readonly string[] {
  const text = isGzip(card.files.get("user-data") ?? new Uint8Array()) ? "" : readCardText(card, "user-data");
  if (!/^\s*#cloud-config\s/.test(text)) return [];
  const settings = parseDocument(text, { version: "1.1", uniqueKeys: false });
  const line = settings.errors[0]?.linePos?.[0].line;
  if (line !== undefined)
    return [`warning: user-data is not valid YAML (line ${line}), so the board will lack your settings: correct it`];
  if (settings.getIn(["vendor_data", "enabled"]) === false || settings.hasIn(["vendor_data", "disabled_handlers"]))
    throw new UsageError(
      `user-data in ${card.path} restricts vendor_data, through which the board installs Bramble: remove that key`,
    );
  return listUnquotedValues(text);
}

function listUnquotedValues(userData: string): readonly string[] {
  return parseYaml(userData, { keepsLast: true })
    .flatMap((document) => findUnquotedValues(document))
    .map(({ line, message }) => `warning: user-data, line ${line}: ${message}`);
}

/** Inserts Bramble's line at the top of `firstrun.sh`, because that script ends with `exit`. */
function planFirstRun(card: Card): CardPlan {
  const lines = readCardText(card, "firstrun.sh")
    .split("\n")
    .filter((line) => !line.endsWith(ownMark));
  if (!/^#!.*\b(ba|da)?sh\b/.test(lines[0] ?? ""))
    throw new UsageError(`firstrun.sh in ${card.path} is not a shell script: begin it with #!/bin/bash`);
  return { files: [{ name: "firstrun.sh", content: lines.toSpliced(1, 0, firstRunLine).join("\n") }], notes: [] };
}

/** Enables the memory cgroup on the kernel command line, which saves the board a later reboot. */
function planCommandLine(card: Card, name: string): CardPlan {
  if (!card.files.has(name)) return unchanged;
  const text = readCardText(card, name);
  const content = withMemoryCgroup(text);
  if (content === text) return unchanged;
  return { files: [{ name, content }], notes: [`${name} now enables the memory cgroup, for the limits of pods`] };
}
