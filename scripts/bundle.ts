/** Bundles programs: they load faster and keep less in memory than a tree of modules. */
import { spawnSync } from "node:child_process";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import { type BuildOptions, build, type TransformOptions } from "esbuild";
import { leanPackages } from "./lean-packages.ts";
import { buildVersion } from "./releasing/build-version.ts";

const root = join(import.meta.dirname, "..");

/** The name that esbuild and the program's parts have for a file: with `/`, also on Windows. */
export function nameInRepository(path: string): string {
  return relative(root, path).replaceAll(sep, "/");
}

/** `undefined` outside of a checkout. */
function headCommit(): string {
  const { stdout, status } = spawnSync("git", ["rev-parse", "HEAD"], { cwd: root, encoding: "utf8" });
  return status === 0 ? JSON.stringify(stdout.trim()) : "undefined";
}

/** What every program that this process bundles calls itself. */
export const bundledVersion = buildVersion(root);

/** The constants that the sources declare and the bundler fills in. */
export const buildConstants = { bundledCommit: headCommit(), bundledVersion: JSON.stringify(bundledVersion) };

export const outputOptions = {
  target: "node26",
  minifyWhitespace: true,
  minifySyntax: true,
  // Where the program fails, Node shows the line: it must not be megabytes long.
  lineLimit: 160,
  charset: "ascii",
  logLevel: "warning",
} satisfies TransformOptions;

const shared = { ...outputOptions, define: buildConstants, bundle: true, platform: "node" } satisfies BuildOptions;

/** For Node, in a checkout: LevelDB's native part is found beside its own package. Profiles use the map beside it. */
export async function bundle(entryPoint: string, outfile: string): Promise<void> {
  const { outputFiles } = await build({
    ...shared,
    entryPoints: [entryPoint],
    outfile,
    write: false,
    sourcemap: "external",
    sourcesContent: false,
    format: "esm",
    external: ["classic-level"],
    plugins: [leanPackages],
    banner: {
      js: `#!/usr/bin/env node
import { createRequire as makeRequire } from "node:module"; const require = makeRequire(import.meta.url);`,
    },
  });
  mkdirSync(dirname(outfile), { recursive: true });
  for (const { path, text } of outputFiles) writeFileSync(path, path === outfile ? inAscii(text) : text);
}

/** V8 keeps a source that has one letter beyond Latin-1 in twice the memory. Strings are in ASCII already, patterns not. */
export function inAscii(source: string): string {
  return source.replace(/[^\0-\x7f]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** A small program as one CommonJS file, which starts without Node's loader of ES modules and its 4 MB. */
export async function bundleEntry(entryPoint: string): Promise<string> {
  const { outputFiles } = await build({ ...shared, entryPoints: [entryPoint], write: false, format: "cjs" });
  return inAscii(outputFiles[0]?.text ?? "");
}
