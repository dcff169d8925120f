/** All that `scripts/build-image` does, step by step. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { imageLimits } from "#doctor/image-limits.ts";
import { UsageError } from "#lib/errors.ts";
import { assembleImage, checksumLine, compressImage, mapImage } from "./assemble-image.ts";
import { layoutOf } from "./layout.ts";
import { bundleName, makeBundle } from "./make-bundle.ts";
import { makePartitions } from "./make-partitions.ts";
import { dressRoot, installBramble, makeDebianRoot } from "./make-root.ts";
import { hasSlots, readRecipe } from "./recipe.ts";
import { requireBuilder } from "./require-builder.ts";

export interface BuildRequest {
  readonly board: string;
  readonly out: string;
  /** bramble's own package, for arm64. */
  readonly deb: string;
  /** Keeps Debian's installed packages for later builds. The default is a temporary directory. */
  readonly work?: string;
  /** Whether to leave the image uncompressed and to compress the bundle lightly, for use on this machine. */
  readonly raw: boolean;
  readonly say: (line: string) => void;
}

export interface BuiltImage {
  readonly image: string;
  readonly blockMap: string;
  readonly checksums: string;
  /** Of bramble's package, and so of the system. */
  readonly version: string;
  /** With two slots: the same system for `bramble upgrade`, beside bramble's package. */
  readonly bundle?: string;
}

/** Throws `UsageError` for what a person can mend. */
export async function buildImage({ board, out, deb, work, raw, say }: BuildRequest): Promise<BuiltImage> {
  const recipe = readRecipe(board);
  if (!existsSync(deb))
    throw new UsageError(`${deb} is not there: build it with scripts/release, or name another with --bramble`);
  requireBuilder();
  mkdirSync(out, { recursive: true });
  const image = join(out, `bramble-${board}.img`);
  const log = `${image}.log`;
  writeFileSync(log, "");
  const workplace = work ?? mkdtempSync(join(tmpdir(), "bramble-image-"));
  mkdirSync(workplace, { recursive: true });
  const step = steps(say);
  try {
    const root = await step(`Debian ${recipe.debian.suite} for ${recipe.title} (minutes; see ${log})`, () =>
      makeDebianRoot(recipe, workplace, log),
    );
    const version = await step(basename(deb), () => installBramble(root, deb, log));
    dressRoot(recipe, root);
    const layout = layoutOf(recipe);
    const files = await step("file systems", () => makePartitions(recipe, version, { root, work: workplace, log }));
    await step("image", () => assembleImage(recipe, layout, files, image, log));
    const blockMap = `${image}.bmap`;
    await step("block map", async () => writeFileSync(blockMap, await mapImage(image, layout, files)));
    const flashable = raw ? image : await step("compressing", () => compressImage(image, log));
    const checksums = `${flashable}.sha256`;
    writeFileSync(checksums, (await checksumLine(flashable)) + (await checksumLine(blockMap)));
    const bundle = hasSlots(recipe) ? join(dirname(deb), bundleName(board)) : undefined;
    if (bundle !== undefined) {
      await step("bundle", () => makeBundle({ compatible: board, version, isQuick: raw }, files.root, bundle, log));
    }
    for (const file of Object.values(files)) rmSync(file);
    say(`${flashable} ${mib(statSync(flashable).size)}, ${mib(layout.imageBytes)} on the card before it grows`);
    if (bundle !== undefined) {
      say(`${bundle} ${mib(statSync(bundle).size)} upgrades boards that run this image, once it is signed:`);
      say(`  bramble release sign ${dirname(bundle)} --key KEY --as ${version}`);
    }
    for (const limit of recipe.limits) say(`note: ${imageLimits[limit].what}`);
    for (const caveat of recipe.caveats) say(`note: ${caveat.trim()}`);
    return { image: flashable, blockMap, checksums, version, ...(bundle !== undefined && { bundle }) };
  } finally {
    if (work === undefined) rmSync(workplace, { recursive: true, force: true });
  }
}

/** Says what is being done, and how long it took. */
function steps(say: (line: string) => void) {
  return async <Result>(what: string, act: () => Promise<Result>): Promise<Result> => {
    say(`▸ ${what}`);
    const startedAtMs = performance.now();
    const result = await act();
    say(`  ${((performance.now() - startedAtMs) / 1_000).toFixed(0)} s`);
    return result;
  };
}

function mib(bytes: number): string {
  return `${(bytes / 1024 / 1024).toFixed(0)} MiB`;
}
