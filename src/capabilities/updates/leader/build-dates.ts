/** Compares the dates of two builds. The fleet's clock plays no part, because it may be wrong. Pure. */
import { formatTime } from "#api/meta/time.ts";

/** A maintained branch may get a release some months after the last one of a higher branch. */
const olderMsMax = 180 * 86_400_000;
/** No image is older than Docker. Reproducible builds state a fixed earlier date, such as 1970 or 1980. */
const realMsMin = Date.parse("2013-01-01T00:00:00Z");
const namedMax = 3;

/** A tag whose build is far older than the running one. */
export interface OlderBuild {
  readonly tag: string;
  readonly createdMs: number;
  readonly runningMs: number;
}

export function isRealDate(createdMs: number | undefined): createdMs is number {
  return createdMs !== undefined && createdMs >= realMsMin;
}

export function isFarOlder(createdMs: number, runningMs: number): boolean {
  return runningMs - createdMs > olderMsMax;
}

/** Says which tags are left out, and why; undefined if there are none. */
export function describeOlderBuilds(older: readonly OlderBuild[]): string | undefined {
  const [first] = older;
  if (first === undefined) return undefined;
  const named = older.slice(0, namedMax).map(({ tag, createdMs }) => `${tag} (built ${formatDay(createdMs)})`);
  const more = older.length > namedMax ? ", and others" : "";
  return `left out as far older than the running build of ${formatDay(first.runningMs)}: ${named.join(", ")}${more}`;
}

function formatDay(ms: number): string {
  return formatTime(ms).slice(0, 10);
}
