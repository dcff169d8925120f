/** Writes the lists of a release's directory: `SHA256SUMS` for `install.sh`, and `release.json` with its signature for fleets. */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { readdir, readFile, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isVersion } from "#api/release-version.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { readLargeFile } from "#platform/host/large-files.ts";
import { type SecretKey, signContent } from "../board/minisign.ts";
import { parseReleaseList } from "../board/verify-release.ts";
import {
  type ReleaseFile,
  type ReleaseList,
  releaseFile,
  releaseList,
  releaseListName,
  signatureName,
} from "../contract/release-list.ts";

const checksumsName = "SHA256SUMS";

export interface ListOptions {
  /** If set, a new list is made. Otherwise the existing list's version is used, and its files must be unchanged. */
  readonly version?: string | undefined;
  /** The programs' `packageMin`; by default that of the existing list. */
  readonly packageMin?: string;
  /** Without a key, the release is left unsigned. */
  readonly key?: SecretKey | undefined;
  /** How long upgrades to this release can be started; a year by default. */
  readonly validMs?: number | undefined;
}

/** Writes the release's lists. Throws `UsageError`, and changes nothing, if the directory is not a release. */
export async function writeReleaseLists(directory: string, options: ListOptions): Promise<ReleaseList> {
  const path = (name: string) => join(directory, name);
  const names = await readReleaseFileNames(directory);
  const present = parseReleaseList(await readFile(path(releaseListName), "utf8").catch(() => ""));
  const version = options.version ?? present?.version;
  if (version === undefined)
    throw new UsageError(
      `${directory} has no valid ${releaseListName}: build it with scripts/release, or give --as VERSION`,
    );
  if (!isVersion(version)) throw new UsageError(`'${version}' is no version: give three or four numbers, as in 1.2.0`);
  const packageMin = options.packageMin ?? present?.files.find(({ kind }) => kind === "program")?.packageMin;

  const files: ReleaseFile[] = [];
  for (const name of names)
    files.push({ name, ...classifyReleaseFile(name, packageMin), ...(await readSizeAndHash(path(name))) });
  if (files.every(({ kind }) => kind === "other"))
    throw new UsageError(
      `${directory} has neither a program nor a system: give the directory that scripts/release wrote`,
    );
  if (options.version === undefined) requireUnchanged(present?.files ?? [], files);
  const expires = new Date(Date.now() + (options.validMs ?? lifetimes.releaseSignature.lifeMs))
    .toISOString()
    .replace(/\.\d+/, "");
  const checksums = files.map(({ sha256, name }) => `${sha256}  ${name}\n`).join("");
  const sha256 = createHash("sha256").update(checksums).digest("hex");
  const list = {
    version,
    expires,
    files: [...files, { name: checksumsName, kind: "other", size: checksums.length, sha256 }],
  };
  if (!releaseList.safeParse(list).success)
    throw new UsageError(`${directory} has too many files for a release: remove those that are not part of it`);

  const text = `${JSON.stringify(list, undefined, 2)}\n`;
  await rm(path(signatureName), { force: true });
  await writeFile(path(checksumsName), checksums);
  await writeFile(path(releaseListName), text);
  if (options.key !== undefined)
    await writeFile(path(signatureName), signContent(Buffer.from(text), options.key, `bramble ${version}`));
  return list;
}

/** The release's file names, without the lists themselves and the hidden files that file managers leave. */
async function readReleaseFileNames(directory: string): Promise<readonly string[]> {
  const entries = await readdir(directory, { withFileTypes: true }).catch((cause: unknown) => {
    throw new UsageError(`cannot read the release's directory: ${messageOf(cause)}`, { cause });
  });
  const names = entries
    .filter((entry) => !entry.isDirectory() && !entry.name.startsWith("."))
    .map(({ name }) => name)
    .filter((name) => ![checksumsName, releaseListName, signatureName].includes(name));
  for (const name of names) {
    if (name.endsWith(".key"))
      throw new UsageError(
        `${join(directory, name)} looks like a secret key, and would be published: move it elsewhere`,
      );
    if (!releaseFile.shape.name.safeParse(name).success)
      throw new UsageError(`'${name}' cannot be a file of a release: use letters, digits and . _ + ~ - in its name`);
  }
  return names.sort();
}

function classifyReleaseFile(
  name: string,
  packageMin: string | undefined,
): { readonly kind: string } & Partial<ReleaseFile> {
  const [, processor] = /^bramble-linux-(x64|arm64)$/.exec(name) ?? [];
  if (processor !== undefined)
    return { kind: "program", architecture: processor === "x64" ? "amd64" : processor, packageMin };
  const [, compatible] = /^bramble-system-(.+)\.raucb$/.exec(name) ?? [];
  return compatible === undefined ? { kind: "other" } : { kind: "system", architecture: "arm64", compatible };
}

async function readSizeAndHash(path: string): Promise<Pick<ReleaseFile, "size" | "sha256">> {
  const hash = createHash("sha256");
  for await (const chunk of readLargeFile(path)) hash.update(chunk);
  return { size: (await stat(path)).size, sha256: hash.digest("hex") };
}

/** Throws if a file differs from its listed hash, so that a file damaged in transit is not signed. */
function requireUnchanged(listed: readonly ReleaseFile[], found: readonly ReleaseFile[]): void {
  const changed = found.find(({ name, sha256 }) => listed.some((each) => each.name === name && each.sha256 !== sha256));
  if (changed !== undefined)
    throw new UsageError(
      `${changed.name} is not what ${releaseListName} says: copy it again, or give --as VERSION to list the files as they are`,
    );
}
