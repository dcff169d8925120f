/** Reads the words after `docker run`: its options, the image, and the command. */
import { UsageError } from "#lib/errors.ts";
import { ownValue } from "#lib/own-value.ts";
import type { Doubt, Word } from "./doubts.ts";

export interface RunOption {
  /** The long name, without hyphens in front. */
  readonly name: string;
  /** `true` or `false` for a switch. */
  readonly value: string;
  readonly doubts: readonly Doubt[];
}

export interface RunWords {
  readonly options: readonly RunOption[];
  /** Undefined if the words end before it. */
  readonly image: Word | undefined;
  readonly command: readonly Word[];
}

const shortNames: Readonly<Record<string, string>> = {
  a: "attach",
  c: "cpu-shares",
  d: "detach",
  e: "env",
  h: "hostname",
  i: "interactive",
  l: "label",
  m: "memory",
  p: "publish",
  P: "publish-all",
  q: "quiet",
  t: "tty",
  u: "user",
  v: "volume",
  w: "workdir",
};

/** The options of Docker and Podman that take no value. */
const switches = `detach disable-content-trust env-host help http-proxy init interactive no-healthcheck no-hosts
  oom-kill-disable privileged publish-all quiet read-only read-only-tmpfs replace rm rmi sig-proxy tls-verify tty
  use-api-socket`.split(/\s+/);

/** Hyphens, and the dashes that pages print for one or two of them. */
const optionStart = /^[-\u2010-\u2015\u2212]+/;

export function isSwitch(name: string): boolean {
  return switches.includes(name);
}

/** `isKnown` tells the long names of options with a value. Throws `UsageError` if an option's value is missing. */
export function readOptions(
  given: readonly Word[],
  isKnown: (name: string) => boolean,
  note: (text: string) => void,
): RunWords {
  const words = [...given];
  const options: RunOption[] = [];
  while (optionStart.test(words[0]?.text ?? "")) {
    const { text, doubts } = words.shift() ?? { text: "", doubts: [] };
    if (text === "--" && !isKnown(words[0]?.text ?? "")) break;
    if (text.replace(optionStart, "") === "")
      throw new UsageError(`A ${text} stands alone among the options. Remove it, or the space after it.`);
    const add = (name: string, attached: string | undefined) => {
      const own = doubts.filter(({ kind }) => kind !== "dash");
      if (attached === undefined && !isSwitch(name)) options.push(takeValue(name, words));
      else options.push({ name, value: isSwitch(name) ? readSwitch(attached) : (attached ?? ""), doubts: own });
    };
    const word = correctHyphens(text, isKnown, note);
    const [, long, value] = /^--([^=]+)(?:=(.*))?$/s.exec(word) ?? [];
    if (long !== undefined) add(long, value);
    else readShortOptions(word.slice(1), add);
  }
  const [image, ...command] = words;
  return { options, image, command };
}

/** As Docker reads `--privileged=0`. */
function readSwitch(attached = "true"): string {
  return String(!/^(false|f|0)$/i.test(attached));
}

function takeValue(name: string, words: Word[]): RunOption {
  const word = words.shift();
  if (word === undefined) throw new UsageError(`The option --${name} has no value. Paste the whole line.`);
  if (/^--?[a-z]/i.test(word.text))
    throw new UsageError(`The option --${name} has no value, because another option follows it. Correct the line.`);
  return { name, value: word.text, doubts: word.doubts };
}

/** Docker would refuse `–name`, and read `-privileged` as `-p rivileged`. */
function correctHyphens(word: string, isKnown: (name: string) => boolean, note: (text: string) => void): string {
  const [start = ""] = optionStart.exec(word) ?? [];
  const [written = ""] = /^[a-z\u2010\u2011-]*/i.exec(word.slice(start.length)) ?? [];
  const name = written.replaceAll(/[\u2010\u2011]/g, "-");
  const isLetters = start === "-" || (start.length === 1 && /^[diPqt]*[a-zP]?$/.test(name));
  const corrected = `${isLetters && !isKnown(name) && !isSwitch(name) ? "-" : "--"}${name}`;
  if (corrected !== start + written)
    note(`${start}${written} is read as ${corrected}: the page has printed another dash than Docker takes.`);
  return corrected + word.slice(start.length + written.length);
}

/** Reads letters such as `itd` or `dp8080:80`. The first option that takes a value gets the rest. */
function readShortOptions(letters: string, add: (name: string, attached: string | undefined) => void): void {
  for (const [index, letter] of [...letters].entries()) {
    const name = ownValue(shortNames, letter);
    if (name === undefined) throw new UsageError(`docker run has no option -${letter}. Correct the line.`);
    const rest = letters.slice(index + 1);
    const isLast = !isSwitch(name) || rest.startsWith("=");
    add(name, isLast && rest !== "" ? rest.replace(/^=/, "") : undefined);
    if (isLast) return;
  }
}
