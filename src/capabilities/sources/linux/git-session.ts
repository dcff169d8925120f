/**
 * One session with a source's repository. The local clone is bare and shallow, and has only the files that were needed.
 * It is kept between sessions, so that only the changes of a new commit are fetched.
 */

import { chmod, lchown, mkdir, readdir, rm, stat, writeFile } from "node:fs/promises";
import { dirname, join, posix } from "node:path";
import { setImmediate as otherWork } from "node:timers/promises";
import type { ManifestFile } from "#api-machinery/manifests/objects-of-file.ts";
import { messageOf } from "#lib/errors.ts";
import { installProgram } from "#platform/host/install-program.ts";
import { isInstalled } from "#platform/host/run-command.ts";
import { fullRefName, isHttps } from "../contract/manifest-source-spec.ts";
import { type RepositoryRequest, SourceError } from "../leader/ports.ts";
import { buildGitAccess, type GitAccess } from "./git-access.ts";
import { explainGitFailure, FilesRefusedError, unreachableError } from "./git-failure.ts";
import { checkFileSizes, type EntryType, type FileTree, limits } from "./manifest-tree.ts";
import { gitUser, runGit } from "./run-git.ts";

const askTimeoutMs = 60_000;
const fetchTimeoutMs = 600_000;
/** The history depths that are fetched in turn to find the last applied commit. */
const depths = [10, 100, 1_000];
const entryTypes: Readonly<Record<string, EntryType>> = {
  "04": "folder",
  "10": "file",
  "12": "link",
  "16": "submodule",
};
/** After this many records of git's output, the parsing pauses so that the leader can do other work. */
const recordsInARow = 1_000;
const localRef = "refs/source";

/** Runs git commands for one source's repository. All methods throw `SourceError`. */
export class GitSession {
  readonly #directory: string;
  readonly #request: RepositoryRequest;
  readonly #access: GitAccess;
  readonly #signal: AbortSignal;

  private constructor(directory: string, request: RepositoryRequest, signal: AbortSignal) {
    this.#directory = directory;
    this.#request = request;
    this.#access = buildGitAccess(request, directory);
    this.#signal = signal;
  }

  /** Runs `use` with a new session. The Secret's files exist on disk only during that call. */
  static async withSession<T>(
    directory: string,
    request: RepositoryRequest,
    signal: AbortSignal,
    use: (session: GitSession) => Promise<T>,
  ): Promise<T> {
    const session = new GitSession(directory, request, signal);
    const files = Object.entries(session.#access.files);
    try {
      await prepareGitDirectory(directory, request.git.url, files);
      return await use(session);
    } finally {
      for (const [path] of files) await rm(path, { force: true });
    }
  }

  /** The commit that the branch or tag points to. This is the only request made to an unchanged repository. */
  async fetchHeadCommit(): Promise<string> {
    const { git } = this.#request;
    const ref = fullRefName(git);
    const noun = git.tag === undefined ? "branch" : "tag";
    const listed = await this.#runForText([
      "ls-remote",
      git.tag === undefined ? "--heads" : "--tags",
      "--refs",
      "--",
      git.url,
    ]);
    const tips = new Map(Array.from(listed.matchAll(/^([\da-f]+)\t(.+)$/gm), ([, id, name = ""]) => [name, id]));
    const tip = tips.get(ref);
    if (tip !== undefined) return tip;
    const shortRefName = (name: string) => name.split("/").slice(2).join("/");
    const others = [...tips.keys()].slice(0, 5).map(shortRefName).join(", ");
    const remedy = others === "" ? "push it" : `push it, or set spec.git.${noun} to another one, such as ${others}`;
    throw new SourceError("NotFound", `${git.url} has no ${noun} ${shortRefName(ref)}: ${remedy}`);
  }

  /** Fetches the newest commit, and returns it. */
  async fetch(): Promise<string> {
    if ((await this.#packedBytes()) > limits.downloadBytes / 4) await this.discard();
    return this.#fetchNewest();
  }

  /** The files of a fetched commit. Their contents are fetched when they are read. */
  async readTree(commit: string): Promise<FileTree> {
    const entries = new Map<string, { readonly id: string; readonly type: EntryType | undefined }>();
    const folders = new Map<string, string[]>();
    const listed = await this.#runForText(["ls-tree", "-r", "-t", "-z", commit]);
    await forEachMatch(listed, /(\d\d)\d+ \w+ (\w+)\t([^\0]+)\0/g, ([, mode = "", id = "", path = ""]) => {
      entries.set(path, { id, type: entryTypes[mode] });
      folders.getOrInsert(posix.dirname(path), []).push(posix.basename(path));
    });
    const missing = new Set<string>();
    const objects = await this.#runForText(["rev-list", "--objects", "--missing=print", "-1", commit]);
    await forEachMatch(objects, /^\?\w+$/gm, ([line]) => missing.add(line));
    const withIds = (paths: readonly string[]) => paths.map((path) => ({ path, id: entries.get(path)?.id ?? "" }));
    const read = (paths: readonly string[]) => this.#readFiles(withIds(paths), missing);
    return {
      name: "the repository",
      typeOf: async (path) => (path === "." ? "folder" : entries.get(path)?.type),
      namesIn: async (folder) => folders.get(folder) ?? [],
      targetOf: async (link) => new TextDecoder().decode((await read([link]))[0]?.bytes),
      sizesOf: (paths) => this.#fetchFileSizes(withIds(paths), missing),
      read,
    };
  }

  /** The first line of a fetched commit's message. */
  async readSubject(commit: string): Promise<string> {
    return (await this.#runForText(["log", "-1", "--format=%<(200,trunc)%s", commit])).trim();
  }

  /** Whether `ancestor` is in the recent history of the fetched `commit`. */
  async isDescendant(commit: string, ancestor: string): Promise<boolean> {
    // Check the direct parents first: a commit lists them even if they have not been fetched.
    const [header = ""] = (await this.#runForText(["cat-file", "commit", commit])).split("\n\n", 1);
    if (commit === ancestor || header.split("\n").includes(`parent ${ancestor}`)) return true;
    for (const depth of depths) {
      await this.#fetchCommits(depth);
      const history = (await this.#runForText(["rev-list", commit])).trim().split("\n");
      if (history.includes(ancestor)) return true;
      if (history.length < depth) break;
    }
    return false;
  }

  discard(): Promise<void> {
    return rm(join(this.#directory, "repository"), { recursive: true, force: true });
  }

  async #fetchNewest(options: readonly string[] = []): Promise<string> {
    await this.#runForText(["init", "--quiet", "--bare", "--template="]);
    await this.#runForText(["config", "--", "remote.origin.url", this.#request.git.url]);
    await this.#fetchCommits(1, options);
    return this.#readFetchedCommit();
  }

  async #readFetchedCommit(): Promise<string> {
    return (await this.#runForText(["rev-parse", "--verify", `${localRef}^{commit}`])).trim();
  }

  async #fetchCommits(depth: number, options: readonly string[] = []): Promise<void> {
    await this.#runGitFetch([
      ...options,
      `--depth=${depth}`,
      "origin",
      `+${fullRefName(this.#request.git)}:${localRef}`,
    ]);
  }

  /** Fetches without file contents. A server that does not support this filter sends all files of the commit. */
  async #runGitFetch(args: readonly string[], input?: string): Promise<void> {
    const options = ["--quiet", "--no-tags", "--no-recurse-submodules", "--no-write-fetch-head", "--filter=blob:none"];
    // Turn negotiation off when fetching files, or the server would assume that we have all files of our commits.
    const negotiation = input === undefined ? [] : ["-c", "fetch.negotiationAlgorithm=noop"];
    await this.#runGit([...negotiation, "fetch", ...options, ...args], input, fetchTimeoutMs);
    if ((await this.#packedBytes()) > 2 * limits.downloadBytes) throw this.#tooLargeError();
  }

  /**
   * Fetches files by their ids. A server may allow the filter and still refuse that, as with git's first protocol. Then
   * this fetches the commit again with all its files.
   */
  async #fetchFiles(files: readonly Blob[]): Promise<"wanted" | "all"> {
    try {
      await this.#runGitFetch(["--stdin", "origin"], formatIdLines(files));
      return "wanted";
    } catch (thrown) {
      if (!(thrown instanceof FilesRefusedError)) throw thrown;
      const commit = await this.#readFetchedCommit();
      await this.discard();
      // After a push in between, the next round reads the newer commit.
      if ((await this.#fetchNewest(["--no-filter"])) !== commit) throw thrown;
      return "all";
    }
  }

  /** Returns the files' sizes, after fetching those that `missing` lists as `?ID`. */
  async #fetchFileSizes(files: readonly Blob[], missing: Set<string>): Promise<readonly number[]> {
    const wanted = files.filter(({ id }) => missing.delete(`?${id}`));
    if (wanted.length > 0 && (await this.#fetchFiles(wanted)) === "all") missing.clear();
    const sizes = (await this.#runGit(["cat-file", "--batch-check=%(objectsize)"], formatIdLines(files)))
      .toString()
      .split("\n");
    return files.map((_, index) => Number(sizes[index]));
  }

  async #readFiles(files: readonly Blob[], missing: Set<string>): Promise<ManifestFile[]> {
    const sizes = await this.#fetchFileSizes(files, missing);
    const sized = files.map(({ path }, index) => ({ path, size: sizes[index] ?? 0 }));
    checkFileSizes(sized);
    // In the output, each file's content has a newline before and after it.
    const output = await this.#runGit(["cat-file", "--batch="], formatIdLines(files));
    let end = -1;
    return sized.map(({ path, size }) => {
      const start = end + 2;
      end = start + size;
      return { path, bytes: output.subarray(start, end) };
    });
  }

  async #runForText(args: readonly string[]): Promise<string> {
    return (await this.#runGit(args)).toString();
  }

  async #runGit(args: readonly string[], input?: string, timeoutMs = askTimeoutMs): Promise<Buffer> {
    const { url } = this.#request.git;
    const run = { directory: this.#directory, access: this.#access, signal: this.#signal, timeoutMs, input };
    const result = await runGit(args, run);
    if (result.type === "done") return result.output;
    if (result.type === "late") throw unreachableError(url, `no complete answer within ${timeoutMs / 1_000} s`);
    const isFull = (await this.#packSizes()).some((size) => size >= limits.downloadBytes);
    if (result.type === "tooLarge" || isFull || /out of memory|No space left/i.test(result.stderr))
      throw this.#tooLargeError();
    throw explainGitFailure(url, result.stderr);
  }

  #tooLargeError(): SourceError {
    return new SourceError(
      "TooLarge",
      `${this.#request.git.url} needs a download of more than 16 MB, or more memory than the leader has: keep the manifests in a smaller repository, or set uploadpack.allowFilter and uploadpack.allowAnySHA1InWant on its server`,
    );
  }

  async #packedBytes(): Promise<number> {
    return (await this.#packSizes()).reduce((sum, size) => sum + size, 0);
  }

  async #packSizes(): Promise<number[]> {
    const packs = join(this.#directory, "repository/objects/pack");
    const names = await readdir(packs).catch(() => []);
    return Promise.all(names.map(async (name) => (await stat(join(packs, name))).size));
  }
}

async function prepareGitDirectory(
  directory: string,
  url: string,
  files: readonly [path: string, text: string][],
): Promise<void> {
  const chownToGitUser = (path: string) => gitUser && lchown(path, gitUser.uid, gitUser.gid);
  try {
    if (!isInstalled("git")) await installProgram("git", "git ca-certificates");
    if (!isHttps(url) && !isInstalled("ssh")) await installProgram("ssh", "openssh-client");
    await mkdir(directory, { recursive: true, mode: 0o700 });
    await chmod(dirname(directory), 0o711);
    await chownToGitUser(directory);
    for (const [path, text] of files) {
      // Remove the path first: the directory belongs to git's user, who could have put a symlink there.
      await rm(path, { force: true });
      await writeFile(path, text, { mode: 0o600, flag: "wx" });
      await chownToGitUser(path);
    }
  } catch (thrown) {
    throw new SourceError("Unreachable", `the leader cannot run git: ${messageOf(thrown)}`);
  }
}

interface Blob {
  readonly path: string;
  readonly id: string;
}

function formatIdLines(files: readonly Blob[]): string {
  return files.map(({ id }) => `${id}\n`).join("");
}

/** Calls `take` for each match, with pauses for the event loop, because a repository may have 100,000 files. */
async function forEachMatch(text: string, pattern: RegExp, take: (match: RegExpExecArray) => void): Promise<void> {
  let count = 0;
  for (const match of text.matchAll(pattern)) {
    take(match);
    if (++count % recordsInARow === 0) await otherWork();
  }
}
