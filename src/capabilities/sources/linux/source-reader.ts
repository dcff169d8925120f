/** Reads the manifests of one ManifestSource. Each commit or folder state is fetched and parsed only once. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { shortRevision } from "#api/rules/manifests/short-revision.ts";
import { type Clock, delay, kernelLeadMs } from "#lib/clock.ts";
import { formatGitLocation } from "../contract/manifest-source-spec.ts";
import {
  type FolderRead,
  type ReadSettings,
  type RepositoryRequest,
  type Snapshot,
  SourceError,
  type SourceReader,
} from "../leader/ports.ts";
import { GitSession } from "./git-session.ts";
import type { FileTree } from "./manifest-tree.ts";
import { type FolderContent, readFolder } from "./read-folder.ts";
import { collectContent, type SourceContent, type SourceParser } from "./source-content.ts";

export interface SourceReaderOptions {
  /** An in-memory directory, in which the reader creates its own subdirectory. */
  readonly directory: string;
  readonly uid: string;
  readonly namespace: string;
  readonly board: string;
  readonly clock: Clock;
  readonly parse: SourceParser;
  readonly kustomize: {
    /** Returns the program's name or path; undefined if it is missing. */
    find(): string | undefined;
    /** Tries to install the program. Never rejects. */
    install(): Promise<void>;
  };
}

/** A folder is used only after it is unchanged for this long, so that a half-copied one prunes nothing. */
const settleMs = 2_000;
const settleTriesMax = 30;

export function sourceReader(options: SourceReaderOptions): SourceReader {
  const { directory, uid, namespace, board, clock, parse, kustomize } = options;
  const home = join(directory, uid);
  /** The last result or error of a repository. `after` is the commit that was searched for among the ancestors. */
  let known:
    | { readonly key: string; readonly after?: string | undefined; readonly result: Snapshot | SourceError }
    | undefined;
  /** The last content of a folder that had stopped changing. */
  let stable: { readonly key: string; readonly content: FolderContent } | undefined;
  /** Everything besides the files that the result of parsing depends on. */
  const buildCacheKey = (settings: ReadSettings, ...place: unknown[]) =>
    JSON.stringify([settings, kustomize.find(), place]);

  async function parseTree(tree: FileTree, folder: string, settings: ReadSettings, signal: AbortSignal) {
    const scratch = `${home}.kustomize`;
    const request = { ...settings, tree, folder, namespace, kustomize: { program: kustomize.find(), scratch } };
    try {
      return await collectContent(parse(request, signal));
    } finally {
      // A parser that was killed leaves its copy of the files behind.
      await rm(scratch, { recursive: true, force: true });
    }
  }

  /** Runs `read`, and once more if it needed Kustomize and that could be installed. */
  async function readWithKustomize(read: () => Promise<Snapshot>): Promise<Snapshot> {
    try {
      return await read();
    } catch (thrown) {
      if (!(thrown instanceof SourceError && thrown.reason === "MissingProgram")) throw thrown;
      await kustomize.install();
      if (kustomize.find() === undefined) throw thrown;
      return read();
    }
  }

  function readFolderAgain({ folder, settings }: FolderRead, earlier: FolderContent | undefined, signal: AbortSignal) {
    const parseFolder = (tree: FileTree) => parseTree(tree, ".", settings, signal).catch(rethrowUnlessPermanent);
    return readFolder({ folder, board, earlier, parse: parseFolder });
  }

  async function waitForStableFolder(request: FolderRead, first: FolderContent, signal: AbortSignal) {
    let content = first;
    for (let tries = 0; tries < settleTriesMax; tries += 1) {
      await delay(clock, settleMs, signal);
      const next = await readFolderAgain(request, content, signal);
      if (next.digest === content.digest) return next;
      content = next;
    }
    throw new SourceError(
      "InvalidManifest",
      `the manifests in ${request.folder} keep changing: stop the program that writes them`,
    );
  }

  async function readSession(session: GitSession, request: RepositoryRequest, signal: AbortSignal): Promise<Snapshot> {
    const { git, after, settings } = request;
    const key = buildCacheKey(settings, formatGitLocation(git), git.path, await session.fetchHeadCommit());
    if (known?.key === key) {
      const { result } = known;
      if (result instanceof SourceError || known.after === after) return throwIfError(result);
      if (after === undefined || after === result.revision) return { ...result, isRewritten: false };
    }
    const result = await readCommit(session, request, (tree) => parseTree(tree, git.path ?? ".", settings, signal));
    known = { key, after, result };
    return throwIfError(result);
  }

  async function readStableFolder(request: FolderRead, signal: AbortSignal): Promise<Snapshot> {
    const key = buildCacheKey(request.settings, request.folder);
    const earlier = stable?.key === key ? stable.content : undefined;
    let content = await readFolderAgain(request, earlier, signal);
    if (content.digest !== earlier?.digest) content = await waitForStableFolder(request, content, signal);
    stable = { key, content };
    const { parsed, digest } = content;
    // Files have the kernel's date, and the leader compares this one with the fleet's.
    const changedMs = content.changedMs - kernelLeadMs(clock);
    return { ...throwIfError(parsed), revision: digest, origin: `${board}:${request.folder}`, changedMs };
  }

  return {
    readRepository: (request, signal) =>
      readWithKustomize(() =>
        GitSession.withSession(home, request, signal, (session) => readSession(session, request, signal)),
      ),
    readFolder: (request, signal) => readWithKustomize(() => readStableFolder(request, signal)),
    close: () => rm(home, { recursive: true, force: true, maxRetries: 3 }).catch(() => {}),
  };
}

/** Fetches and parses the newest commit. Returns permanent errors, and throws errors that a retry may fix. */
async function readCommit(
  session: GitSession,
  { git, after }: RepositoryRequest,
  parse: (tree: FileTree) => Promise<SourceContent>,
): Promise<Snapshot | SourceError> {
  let prefix = "";
  try {
    const revision = await session.fetch();
    prefix = `commit ${shortRevision(revision)} is not applied: `;
    const subject = await session.readSubject(revision);
    const parsed = await parse(await session.readTree(revision));
    const isRewritten = after !== undefined && !(await isKnownDescendant(session, revision, after));
    return { revision, subject, origin: formatGitLocation(git), ...parsed, isRewritten };
  } catch (thrown) {
    // Discard the clone after a git failure, because an interrupted git leaves lock files and partial downloads.
    if (!(thrown instanceof SourceError && thrown.reason === "InvalidManifest")) await session.discard();
    const { reason, message } = rethrowUnlessPermanent(thrown);
    return new SourceError(reason, prefix + message);
  }
}

/** Whether `commit` descends from `ancestor`. A history that is too large to search gives false. */
async function isKnownDescendant(session: GitSession, commit: string, ancestor: string): Promise<boolean> {
  try {
    return await session.isDescendant(commit, ancestor);
  } catch (thrown) {
    rethrowUnlessPermanent(thrown);
    await session.discard();
    return false;
  }
}

/** Returns a permanent error. Rethrows errors that may clear without a change of the manifests. */
function rethrowUnlessPermanent(thrown: unknown): SourceError {
  const isLasting =
    thrown instanceof SourceError && ["InvalidManifest", "TooLarge", "Empty", "MissingProgram"].includes(thrown.reason);
  if (!isLasting) throw thrown;
  return thrown;
}

function throwIfError<Result>(result: Result | SourceError): Result {
  if (result instanceof SourceError) throw result;
  return result;
}
