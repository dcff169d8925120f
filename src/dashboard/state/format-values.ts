/** Formats values for people. */
import prettyBytes from "pretty-bytes";

const second = 1000;
const minute = 60 * second;
const hour = 60 * minute;
const day = 24 * hour;

/** Formats an age as `now`, `12 s`, `3 min`, `5 h` or `2 d`. */
export function formatAge(ageMs: number): string {
  if (ageMs < second) return "now";
  if (ageMs < minute) return `${Math.floor(ageMs / second)} s`;
  if (ageMs < hour) return `${Math.floor(ageMs / minute)} min`;
  if (ageMs < 2 * day) return `${Math.floor(ageMs / hour)} h`;
  return `${Math.floor(ageMs / day)} d`;
}

/** Formats an age as `now` or `12 s ago`. */
export function formatAgo(ageMs: number): string {
  return ageMs < second ? "now" : `${formatAge(ageMs)} ago`;
}

/** Formats a size, such as `1.5 GiB` or `640 KiB`. */
export function formatBytes(bytes: number): string {
  return prettyBytes(Math.round(bytes), { binary: true });
}

/** Formats a fraction as a percentage, such as `42 %`. */
export function formatShare(share: number): string {
  return `${Math.round(share * 100)} %`;
}

/** Formats a count with its noun: `1 pod`, `2 pods`. */
export function formatCount(count: number, word: string): string {
  return `${count} ${word}${count === 1 ? "" : "s"}`;
}

/** The share of one CPU: `12 %`, `< 1 %`, or `150 %` if several are in use. */
export function formatLoad(cores: number): string {
  return cores > 0 && cores < 0.01 ? "< 1 %" : formatShare(cores);
}

/** Gives a reason a capital letter if it begins with a common word. Any other word may be a name, which must stay. */
export function startSentence(reason: string): string {
  return reason.replace(
    /^(?=(an?|another|the|this|its?|no|nothing|there|all|only|your?|commit|revision) )./,
    (letter) => letter.toUpperCase(),
  );
}
