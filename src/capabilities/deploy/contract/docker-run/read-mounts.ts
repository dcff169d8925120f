/** Turns `--volume` and `--mount` into the mounts of a Compose service. */
import { toKubernetesName } from "#capabilities/compose/contract/convert/conversion.ts";
import { nameFolderVolume } from "../check-form.ts";
import { type Keys, toLiteral, withoutEmpty } from "../compose-data.ts";
import { type Doubt, describeDoubt } from "./doubts.ts";
import { isForeignPath, seemsToBeFile } from "./foreign-paths.ts";
import type { RunOption } from "./read-options.ts";

type Note = (text: string) => void;

/** `note` is told of every difference from Docker. */
export function readMounts(options: readonly RunOption[], application: string, note: Note): (string | Keys)[] {
  const mounts = options.flatMap((option) => readMount(option, note) ?? []);
  // The line's own volumes choose first, so that they keep their names.
  const volumes = new Map<string, string>();
  const keyOf = ({ source, target, isShared }: ReadMount) => (isShared ? source : `:${target}`);
  const isNamed = ({ source }: Mount) => source !== "" && !isForeignPath(source);
  for (const mount of [...mounts.filter(isNamed), ...mounts.filter((each) => !isNamed(each))]) {
    const { type, source, target } = mount;
    if (type === "tmpfs" || volumes.has(keyOf(mount))) continue;
    const taken = [...volumes.values()].filter((place) => !place.startsWith("/"));
    const isTaken = !source.startsWith("/") && taken.map(toKubernetesName).includes(toKubernetesName(source));
    const place = isNamed(mount) && !isTaken ? source : nameFolderVolume(application, target, taken);
    if (isNamed(mount) && isTaken)
      note(`The volume ${source} is named ${place} here, because the fleet cannot tell its name from another one.`);
    volumes.set(keyOf(mount), place);
  }
  return mounts.map((mount) => formatMount(mount, volumes.get(keyOf(mount)) ?? ""));
}

interface ReadMount extends Mount {
  /** Whether another mount with this source has the same files. Pages use one placeholder for several folders. */
  readonly isShared: boolean;
}

/** Returns undefined for a mount that is left out. */
function readMount(option: RunOption, note: Note): ReadMount | undefined {
  const mount = option.name === "mount" ? parseLongMount(option.value, note) : parseShortMount(option.value);
  const { type, source, target } = mount;
  if (type !== "tmpfs" && (!target.startsWith("/") || !["volume", "bind"].includes(type)))
    return void note(
      `--${option.name} ${option.value} is left out: it needs a volume or a path, and a full path in the container.`,
    );
  const isForeign = isForeignPath(source);
  if (isForeign && seemsToBeFile(source, target))
    return void note(
      `The file ${source} is left out, because no board has it. Use the tab "Compose file" to send files. If it is a folder, add ${target} to the folders below.`,
    );
  if (isForeign)
    note(
      `No board has ${source}, so ${target} gets a volume. The files of that folder are not sent. If it is a single file, remove that folder below, and send the file with the tab "Compose file".`,
    );
  const isSettled = ({ kind, written }: Doubt) => isForeign && kind !== "curlyQuotes" && !target.includes(written);
  for (const doubt of option.doubts) if (!isSettled(doubt)) note(describeDoubt(doubt, `the mount at ${target}`));
  const hasPlaceholder = isForeign && option.doubts.some(({ kind }) => kind === "placeholder");
  return { ...mount, isShared: source !== "" && !hasPlaceholder };
}

function formatMount({ type, target, modes }: Mount, place: string): string | Keys {
  if (type === "tmpfs") return withoutEmpty({ type: "tmpfs", target: toLiteral(target) });
  // Unlike `--volume`, `--mount` never creates a path.
  if (type === "bind" && place.startsWith("/"))
    return withoutEmpty({
      type,
      source: toLiteral(place),
      target: toLiteral(target),
      read_only: modes.includes("ro") || undefined,
      bind: withoutEmpty({ create_host_path: false, propagation: modes.find((mode) => !/^r[ow]$/.test(mode)) }),
    });
  // Boards run without SELinux, and the other modes are for other systems.
  const kept = modes.filter((mode) => !/^(rw|z|Z|U|cached|delegated|consistent|)$/.test(mode));
  return toLiteral([place, target, ...(kept.length > 0 ? [kept.join()] : [])].join(":"));
}

interface Mount {
  readonly type: string;
  readonly source: string;
  readonly target: string;
  readonly modes: readonly string[];
}

/** A colon after a drive's letter, or within a variable or a placeholder, does not end the source. */
const shortSource = /^(?:[a-z]:(?=\\|\/.*:\/))?(?:\$\{[^{}]*\}|\$\([^()]*\)|\$env:|<[^<>]*>|[^:])*/is;

function parseShortMount(text: string): Mount {
  const [source = ""] = shortSource.exec(text) ?? [];
  if (source === text) return { type: "volume", source: "", target: text, modes: [] };
  const [target = "", ...modes] = text.slice(source.length + 1).split(":");
  return { type: "volume", source, target, modes: modes.join(":").split(",") };
}

function parseLongMount(text: string, note: (text: string) => void): Mount {
  const mount = { type: "volume", source: "", target: "", modes: [] as string[] };
  for (const field of text.split(",")) {
    const [, key = "", value = "true"] = /^([^=]*)(?:=(.*))?$/s.exec(field) ?? [];
    if (key === "type") mount.type = value;
    else if (key === "source" || key === "src") mount.source = value;
    else if (["target", "destination", "dst"].includes(key)) mount.target = value;
    else if (key === "readonly" || key === "ro") mount.modes.push(/^(false|0)$/.test(value) ? "rw" : "ro");
    else if (key === "bind-propagation") mount.modes.push(value);
    else note(`The setting ${key} of --mount is left out.`);
  }
  return mount;
}
