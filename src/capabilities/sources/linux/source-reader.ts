/** Reads the manifests of one ManifestSource. Each commit or folder state is fetched and parsed only once. */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { type Clock, delay } from "../../../lib/clock.ts";
import { sameJson } from "../../../lib/same-json.ts";
import { shortRevision } from "../contract/manifest-source.ts";
import { formatGitLocation } from "../contract/manifest-source-spec.ts";
import {
  type RepositoryRequest,
  type Snapshot,
  SourceError,
  type SourceReader,
  type SourceSecrets,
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
}

/** A folder is used only after it is unchanged for this long, so that a half-copied one prunes nothing. */
const settleMs = 2_000;
const settleTriesMax = 30;

export function sourceReader({ directory, uid, namespace, board, clock, parse }: SourceReaderOptions): SourceReader {
  const home = join(directory, uid);
  /** The last result or error of a repository. `after` is the commit that was searched for among the ancestors. */
  let known:
    | { readonly key: string; readonly after?: string | undefined; readonly result: Snapshot | SourceError }
    | undefined;
  /** The last content of a folder that had stopped changing. */
  let stable: { readonly folder: string; readonly content: FolderContent } | undefined;
  let secrets: SourceSecrets = { variables: [] };
  const parseTree = (tree: FileTree, folder: string, signal: AbortSignal) =>
    collectContent(parse({ tree, folder, namespace, secrets }, signal));
  const readFolderAgain = (folder: string, earlier: FolderContent | undefined, signal: AbortSignal) =>
    readFolder({ folder, board, earlier, parse: (tree) => parseTree(tree, ".", signal).catch(rethrowUnlessPermanent) });

  async function waitForStableFolder(
    folder: string,
    first: FolderContent,
    signal: AbortSignal,
  ): Promise<FolderContent> {
    let content = first;
    for (let tries = 0; tries < settleTriesMax; tries += 1) {
      await delay(clock, settleMs, signal);
      const next = await readFolderAgain(folder, content, signal);
      if (next.digest === content.digest) return next;
      content = next;
    }
    throw new SourceError(
      "InvalidManifest",
      `the manifests in ${folder} keep changing: stop the program that writes them`,
    );
  }

  return {
    readRepository: (request, signal) =>
      GitSession.withSession(home, request, signal, async (session) => {
        const { git, after } = request;
        const key = JSON.stringify([formatGitLocation(git), git.path, await session.fetchHeadCommit()]);
        if (known?.key === key) {
          const { result } = known;
          if (result instanceof SourceError || known.after === after) return throwIfError(result);
          if (after === undefined || after === result.revision) return { ...result, isRewritten: false };
        }
        known = {
          key,
          after,
          result: await readCommit(session, request, (tree) => parseTree(tree, git.path ?? ".", signal)),
        };
        return throwIfError(known.result);
      }),

    async readFolder(folder, signal) {
      const earlier = stable?.folder === folder ? stable.content : undefined;
      let content = await readFolderAgain(folder, earlier, signal);
      if (content.digest !== earlier?.digest) content = await waitForStableFolder(folder, content, signal);
      stable = { folder, content };
      const { parsed, digest, changedMs } = content;
      return { ...throwIfError(parsed), revision: digest, origin: `${board}:${folder}`, changedMs };
    },

    useSecrets(next) {
      if (sameJson(next, secrets)) return;
      secrets = next;
      known = undefined;
      stable = undefined;
    },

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
    const parsed = await parse(await session.readTree(revision));
    const isRewritten = after !== undefined && !(await isKnownDescendant(session, revision, after));
    return { revision, origin: formatGitLocation(git), ...parsed, isRewritten };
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
  const isLasting = thrown instanceof SourceError && ["InvalidManifest", "TooLarge", "Empty"].includes(thrown.reason);
  if (!isLasting) throw thrown;
  return thrown;
}

function throwIfError<Result>(result: Result | SourceError): Result {
  if (result instanceof SourceError) throw result;
  return result;
}
