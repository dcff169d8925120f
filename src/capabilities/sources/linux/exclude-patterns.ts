import { posix } from "node:path";

/** Returns a test for paths below a source's folder. The patterns have the meaning of lines in `.gitignore`. */
export function compileExcludePatterns(patterns: readonly string[]): (path: string) => boolean {
  const globs = patterns.map((pattern) => {
    const glob = pattern.trim().replace(/\/+$/, "");
    return glob.includes("/") ? glob.replace(/^\.?\//, "").replace(/\/\*\*$/, "") : `**/${glob}`;
  });
  return (path) => globs.some((glob) => posix.matchesGlob(path, glob));
}
