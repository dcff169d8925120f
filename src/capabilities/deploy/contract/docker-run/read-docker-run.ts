/** Fills in the form from a `docker run` line. Nothing of the line is run. */

import { toKubernetesName } from "#capabilities/compose/contract/convert/conversion.ts";
import { UsageError } from "#lib/errors.ts";
import { ownValue } from "#lib/own-value.ts";
import { webPorts } from "../choose-ports.ts";
import { asKeys, asList, toLiteral } from "../compose-data.ts";
import { chooseApplicationName, type ImageForm, type PortRow } from "../image-form.ts";
import { readService } from "../read-service.ts";
import { checkImage } from "./check-image.ts";
import { describeDoubt, type Word } from "./doubts.ts";
import { readMounts } from "./read-mounts.ts";
import { type RunOption, type RunWords, readOptions } from "./read-options.ts";
import { removePageMarks } from "./remove-page-marks.ts";
import { type ShellCommand, splitCommands } from "./split-commands.ts";

export interface PastedLine {
  /** The line says nothing about the other fields. */
  readonly fields: Omit<ImageForm, "namespace" | "placement" | "boards" | "selector" | "kind" | "isGradual">;
  /** What the form does otherwise than the line, or not at all. */
  readonly notes: readonly string[];
}

type Service = Record<string, unknown>;
type Note = (text: string) => void;

const lineLengthMax = 20_000;

/** Reads a table of options and their keys, such as `workdir:working_dir`. Most keys are named like their options. */
function readKeyTable(table: string): ReadonlyMap<string, string> {
  const entries = table.split(/\s+/).map((entry) => entry.split(":"));
  return new Map(entries.map(([option = "", key]) => [option, key ?? option.replaceAll("-", "_")]));
}

const textKeys =
  readKeyTable(`cgroupns:cgroup cpu-period cpu-quota cpu-shares cpus cpuset-cpus:cpuset domainname hostname
  ipc memory:mem_limit memory-reservation:mem_reservation memory-swap:memswap_limit oom-score-adj pid pids-limit platform
  pull:pull_policy restart runtime shm-size stop-signal user uts workdir:working_dir`);
const switchKeys = readKeyTable("init interactive:stdin_open privileged read-only tty");
const listKeys = readKeyTable(`add-host:extra_hosts annotation:annotations cap-add cap-drop device:devices
  device-cgroup-rule:device_cgroup_rules dns dns-option:dns_opt dns-search expose group-add label:labels publish:ports
  security-opt sysctl:sysctls tmpfs`);
const healthKeys = readKeyTable(`health-cmd:test health-interval:interval health-retries:retries health-timeout:timeout
  health-start-period:start_period health-start-interval:start_interval`);
/** Options that concern only the terminal, or a container that is not restarted. */
const needlessOptions = ["attach", "detach", "detach-keys", "name", "quiet", "replace", "rm", "sig-proxy"];
const remedies: Readonly<Record<string, string>> = {
  "env-file": "add its variables below",
  gpus: "add --device /dev/dri instead",
  link: "applications reach each other by their names",
  network: "applications reach each other by their names",
  "publish-all": "enter the ports below",
};
const mountOptions = ["volume", "mount"];
/** The further options that have a value. */
const otherOptions = ["entrypoint", "env", "log-opt", "net", "stop-timeout", "ulimit", "volumes-from"];

/** Throws `UsageError` if the text has no complete `docker run` command. */
export function readDockerRun(text: string): PastedLine {
  if (text.length > lineLengthMax)
    throw new UsageError(`The text has more than ${lineLengthMax} characters. Paste only the docker run command.`);
  const commands = splitCommands(removePageMarks(text));
  const run = commands.find(({ words }) => findRunWords(words) !== undefined);
  if (run === undefined) throw new UsageError("The text has no command that begins with docker run or podman run.");
  const notes = new Set<string>();
  const note: Note = (message) => notes.add(message);
  const words = readOptions(findRunWords(run.words) ?? [], isKnownOption, note);
  const { options, command } = words;
  const image = checkImage(words, run, commands[commands.indexOf(run) + 1], note);
  for (const other of commands) if (other !== run) note(describeOtherCommand(other));
  if (run.hasRedirection)
    note("The redirection with < or > is left out: the application has no input, and its output is its log.");
  noteDoubts(words, note);
  const given = options.findLast(({ name }) => name === "name")?.value;
  const name = given === undefined ? chooseApplicationName({ name: "", image }) : toKubernetesName(given);
  const service: Service = {
    image,
    command: command.length === 0 ? undefined : command.map((word) => toLiteral(word.text)),
    volumes: readMounts(options.filter(isMount), name, note),
  };
  for (const option of options) if (!isMount(option)) addOption(service, option, note);
  if (service["network_mode"] === "host") exposePublishedPorts(service);
  const {
    namespace: _,
    placement: _p,
    boards: _b,
    selector: _s,
    kind: _k,
    isGradual: _g,
    ...form
  } = readService(name, service);
  const ports = form.ports.map((row) => spareWebPort(row, note));
  // Any of them may be a password, which does not belong in a file that people share.
  const variables = form.variables.map((row) => ({ ...row, isSecret: true }));
  return { fields: { ...form, variables, ports }, notes: [...notes] };
}

function findRunWords(words: readonly Word[]): readonly Word[] | undefined {
  const texts = words.map(({ text }) => text);
  const program = texts.findIndex((text) => /(^|\/)(docker|podman|nerdctl)(\.exe)?$/i.test(text));
  if (program === -1 || (program > 0 && !/^(sudo|doas)$/.test(texts[0] ?? ""))) return undefined;
  const verb = program + (texts[program + 1] === "container" ? 2 : 1);
  return texts[verb] === "run" || texts[verb] === "create" ? words.slice(verb + 1) : undefined;
}

function isKnownOption(name: string): boolean {
  const lists = [needlessOptions, mountOptions, otherOptions, Object.keys(remedies)];
  return [textKeys, listKeys, healthKeys].some((keys) => keys.has(name)) || lists.flat().includes(name);
}

function isMount({ name }: RunOption): boolean {
  return mountOptions.includes(name);
}

/** Shows only the command's first words, because the others may be a password. */
function describeOtherCommand({ words }: ShellCommand): string {
  const [first = "", second = ""] = words.map(({ text }) => text);
  return `Only one docker run is read, and not "${first.replace(/=.*/s, "=")}${/^[a-z]+$/.test(second) ? ` ${second}` : ""} …".`;
}

/** `readMounts` notes those of the mounts. */
function noteDoubts({ options, image, command }: RunWords, note: Note): void {
  for (const { name, value, doubts } of options.filter((option) => !isMount(option))) {
    const place = name === "env" ? `the variable ${value.replace(/=.*/s, "")}` : `--${name}`;
    for (const doubt of doubts) note(describeDoubt(doubt, place));
  }
  for (const doubt of image?.doubts ?? []) note(describeDoubt(doubt, "the image"));
  for (const doubt of command.flatMap(({ doubts }) => doubts)) note(describeDoubt(doubt, "the command"));
}

function addOption(service: Service, option: RunOption, note: Note): void {
  const name = option.name === "net" ? "network" : option.name;
  const value = toLiteral(option.value);
  const append = (key: string, item: unknown) => {
    service[key] = [...asList(service[key]), item];
  };
  const setWithin = (key: string, inner: string, item: unknown) => {
    service[key] = { ...asKeys(service[key]), [inner]: item };
  };
  const [, left = "", right] = /^([^=]*)(?:=(.*))?$/s.exec(value) ?? [];
  if (textKeys.has(name)) service[textKeys.get(name) ?? name] = value;
  else if (switchKeys.has(name)) service[switchKeys.get(name) ?? name] = value !== "false" || undefined;
  else if (listKeys.has(name)) append(listKeys.get(name) ?? name, value);
  else if (healthKeys.has(name)) setWithin("healthcheck", healthKeys.get(name) ?? name, value);
  else if (name === "no-healthcheck") {
    if (value === "true") setWithin("healthcheck", "disable", true);
  } else if (name === "entrypoint") service[name] = [value];
  else if (name === "stop-timeout") service["stop_grace_period"] = `${value}s`;
  else if (name === "log-opt")
    setWithin("logging", "options", { ...asKeys(asKeys(service["logging"])["options"]), [left]: right });
  else if (name === "ulimit") {
    const [soft, hard = soft] = (right ?? "").split(":");
    setWithin("ulimits", left, { soft, hard });
  } else if (name === "env") {
    if (right === undefined) note(`The line takes ${left} from the shell. Enter its value below.`);
    setWithin("environment", left, right ?? "");
  } else if (name === "network" && value === "host") service["network_mode"] = value;
  else if (name === "network" && value === "none") note("--network none is left out: the application has a network.");
  else if (!needlessOptions.includes(name) && !(name === "network" && value === "bridge"))
    note(`--${name} is left out: ${ownValue(remedies, name) ?? "the form has no such setting"}.`);
}

/** On the board's own network, clients reach the container's ports directly. */
function exposePublishedPorts(service: Service): void {
  const targets = asList(service["ports"]).map((port) => String(port).split(":").at(-1));
  service["expose"] = [...asList(service["expose"]), ...targets];
  service["ports"] = undefined;
}

function spareWebPort(row: PortRow, note: Note): PortRow {
  if (row.protocol !== "TCP" || !webPorts.includes(Number(row.lanPort))) return row;
  note(`Port ${row.lanPort} of the boards serves all web sites, so this one gets another. A host name needs no port.`);
  return { ...row, lanPort: "" };
}
