/** Finds a release in a directory or at a URL, and checks the files that boards get of it. */
import { createHash } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { signedTextBytesMax } from "#capabilities/upgrades/contract/orders.ts";
import {
  type ReleaseFile,
  type ReleaseList,
  releaseList,
  releaseListName,
} from "#capabilities/upgrades/contract/release-list.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { textOfBytes } from "#lib/text-of-bytes.ts";
import { openPackagedRelease } from "#platform/host/packaged-release.ts";
import {
  checkReleaseFile,
  findReleaseSource,
  type ReleaseSource,
  readSmallFile,
} from "#platform/host/release-source.ts";
import { explainFullScratch, makeScratch } from "#platform/host/scratch-directory.ts";
import type { BoardArchitecture, CheckedFile, InstallRelease, ReleaseFlags } from "../cli/install-release.ts";

const checksumsName = "SHA256SUMS";
const keyringName = "bramble-keyring.asc";
const withoutPackage = ["bramble-starter", "bramble.service", "bramble-pods.service", "config.yaml"];

/** Opens a release, reading only its file lists for now. Throws `UsageError`. */
export async function openInstallRelease(
  { release, sums }: ReleaseFlags,
  signal: AbortSignal,
): Promise<InstallRelease> {
  const source = await (release === undefined ? openPackagedRelease("--release", signal) : findReleaseSource(release));
  if (/^http:\/\//i.test(release ?? "") && sums === undefined)
    throw new UsageError(
      `${source.displayLocation("")} is not https, so anyone on the network could change what is installed: use https, or give --sums`,
    );
  const { version, files } = await readLists(source, sums, signal);
  const scratch = source.directory === undefined ? await makeScratch("bramble-release-") : undefined;
  const checked = new Map<string, Promise<CheckedFile>>();
  const isSigned = files.some(({ name }) => name === keyringName);
  const aptUrl = isSigned && isUsableByBoards(release ?? "") ? source.displayLocation("") : undefined;
  return {
    version: toOneLine(version, 80),
    aptUrl,
    async filesFor({ architecture, hasDpkg }, onProgress) {
      const check = async (file: ReleaseFile): Promise<CheckedFile> => {
        const path = join(scratch ?? source.directory ?? "", file.name);
        await explainFullScratch(checkReleaseFile(source, file, path, onProgress, signal));
        return { name: file.name, path, size: file.size, sha256: file.sha256 };
      };
      const found: CheckedFile[] = [];
      const keyring = files.filter(({ name }) => name === keyringName && aptUrl !== undefined);
      for (const file of [...chooseFiles(source, files, architecture, hasDpkg), ...keyring]) {
        const checking = checked.getOrInsertComputed(file.name, () => check(file));
        found.push(await checking);
      }
      return found;
    },
    async [Symbol.asyncDispose]() {
      if (scratch !== undefined) await rm(scratch, { recursive: true, force: true });
    },
  };
}

/** Whether apt on a board may use this URL. Every user there can read apt's sources, so it must hold no secret. */
function isUsableByBoards(release: string): boolean {
  const url = /^https?:\/\//i.test(release) ? URL.parse(release) : null;
  if (url === null || `${url.username}${url.password}${url.search}` !== "") return false;
  return !/^(localhost|127\.[\d.]+|\[::1\])$/.test(url.hostname);
}

/** Reads `release.json` and checks its hashes against `SHA256SUMS`, which in turn must match `sums`, if given. */
async function readLists(source: ReleaseSource, sums: string | undefined, signal: AbortSignal): Promise<ReleaseList> {
  const read = async (name: string) => {
    const bytes = await readSmallFile(source, name, signedTextBytesMax, signal);
    if (bytes !== undefined) return bytes;
    throw new UsageError(
      `${source.displayLocation(name)} is missing: give --release the directory that scripts/release wrote, or its URL`,
    );
  };
  const list = jsonAs(releaseList, textOfBytes(await read(releaseListName)));
  if (list === undefined)
    throw new UsageError(`${source.displayLocation(releaseListName)} is not a release's list: ${source.remedy}`);
  const checksums = await read(checksumsName);
  const sha256 = createHash("sha256").update(checksums).digest("hex");
  if (sums !== undefined && sums !== sha256)
    throw new UsageError(`${source.displayLocation(checksumsName)} does not match --sums: do not use these files`);
  const lines = new Set([...checksums.toString().split("\n"), `${sha256}  ${checksumsName}`]);
  const differing = list.files.find((file) => !lines.has(`${file.sha256}  ${file.name}`));
  if (differing !== undefined)
    throw new UsageError(
      `${source.displayLocation(checksumsName)} and ${releaseListName} differ about ${differing.name}: ${source.remedy}`,
    );
  return list;
}

function chooseFiles(
  source: ReleaseSource,
  files: readonly ReleaseFile[],
  architecture: BoardArchitecture,
  hasDpkg: boolean,
): readonly ReleaseFile[] {
  const flag = architecture === "amd64" ? "x64" : architecture;
  const program = files.find(({ name }) =>
    hasDpkg ? name.startsWith("bramble_") && name.endsWith(`_${architecture}.deb`) : name === `bramble-linux-${flag}`,
  );
  if (program === undefined)
    throw new UsageError(
      `the release in ${source.displayLocation("")} has no ${hasDpkg ? "package" : "program"} for ${architecture}: build it without --arch, or with --arch ${flag}`,
    );
  const others = [checksumsName, "install.sh", ...(hasDpkg ? [] : withoutPackage)].map((wanted) => {
    const file = files.find(({ name }) => name === wanted);
    if (file !== undefined) return file;
    throw new UsageError(`the release in ${source.displayLocation("")} lacks ${wanted}: build it with scripts/release`);
  });
  return [...others, program];
}
