/** The version of a build, from `package.json` and the state of the checkout (docs/releasing.md). */
import { spawnSync } from "node:child_process";
import { globSync, lstatSync, readFileSync, realpathSync } from "node:fs";
import { join, normalize } from "node:path";
import { isVersion } from "#api/release-version.ts";

/** What goes into a build. */
const sources = ["package.json", "package-lock.json", "config", "docs/guides", "packaging", "scripts", "src"];

/**
 * The number in `package.json` for the commit that set it. Every other build gets a fourth number: the time of its latest
 * change, in UTC. That needs no history, so a shallow clone agrees with a full one. `BRAMBLE_BUILD_VERSION` overrules both.
 */
export function buildVersion(root: string, env: NodeJS.ProcessEnv = process.env): string {
  const given = env["BRAMBLE_BUILD_VERSION"];
  if (given) {
    if (!isVersion(given)) throw new Error(`'${given}' is no version: give three or four numbers, as in 0.6.0`);
    return given;
  }
  const release = versionIn(readFileSync(join(root, "package.json"), "utf8"));
  const git = (...words: string[]) => {
    const { status, stdout } = spawnSync("git", words, { cwd: root, encoding: "utf8" });
    return status === 0 ? stdout.trimEnd() : undefined;
  };
  const stamped = (timesMs: readonly number[]) =>
    `${release}.${new Date(Math.max(...timesMs)).toISOString().replace(/\.\d+|\D/g, "")}`;
  const modifiedMs = (path: string) => lstatSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs ?? Date.now();

  // Sources may have been unpacked inside of another repository.
  const isCheckout = normalize(git("rev-parse", "--show-toplevel") ?? "") === realpathSync(root);
  const [seconds, ...parents] = (isCheckout && git("log", "-1", "--format=%ct %P")?.split(" ")) || [];
  if (seconds === undefined) {
    // `git archive` gives every file the time of its commit.
    const patterns = sources.map((path) => (path.endsWith(".json") ? path : `${path}/**/*.*`));
    return stamped(globSync(patterns, { cwd: root }).map(modifiedMs));
  }
  const committedMs = Number(seconds) * 1_000;
  const changed = [
    git("diff", "-z", "--name-only", "HEAD", "--", ...sources),
    git("ls-files", "-zo", "--exclude-standard", "--", ...sources),
  ]
    .flatMap((names) => names?.split("\0") ?? [])
    .filter((name) => name !== "");
  if (changed.length > 0) return stamped([committedMs + 1_000, ...changed.map(modifiedMs)]);
  const earlier = parents.map((parent) => versionIn(git("show", `${parent}:package.json`) ?? "{}"));
  // The only commit of a shallow clone has no parents, and is a release only if its tag says so.
  const isRelease = earlier.length > 0 ? !earlier.includes(release) : git("tag", "--points-at", "HEAD", `v${release}`);
  return isRelease ? release : stamped([committedMs]);
}

function versionIn(packageJson: string): string {
  return String(JSON.parse(packageJson).version);
}
