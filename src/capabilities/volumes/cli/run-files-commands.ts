/** What the commands of `bramble volume files` do and print. */

import { basename } from "node:path";
import { quote } from "shlex";
import { apiPath } from "#api/api-path.ts";
import { shortDuration } from "#api/printing.ts";
import { findObject } from "#api/requests/plain-objects.ts";
import { findApplication } from "#api/rules/applications/read-applications.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { listFacts, toIsoTime } from "#cli/answer.ts";
import type { CliContext } from "#cli/cli-actions.ts";
import { chooseOnlyClaim } from "#cli/objects/application-claim.ts";
import type { Flags } from "#cli/objects/object-options.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { textTable } from "#cli/output.ts";
import { ProgressBar } from "#cli/progress-bar.ts";
import { byteText } from "#lib/byte-text.ts";
import { hasErrorCode, UsageError } from "#lib/errors.ts";
import type { ClaimName } from "../contract/claim-groups.ts";
import { ClaimFiles } from "../contract/files/claim-files.ts";
import type { FileEntry, FileNoteOf } from "../contract/files/file-messages.ts";
import { parseFilePath, pathText, plainNameText } from "../contract/files/file-path.ts";
import { listDataOfFiles, warnOfFullTrash } from "../contract/trash-space.ts";
import type { Download, VolumeActions } from "./volume-actions.ts";

export interface FilesSession {
  readonly files: ClaimFiles;
  readonly io: CliContext;
  readonly actions: VolumeActions;
  readonly signal: AbortSignal;
  /** Call this before a file goes to the trash. */
  warnOfFullTrash(): Promise<void>;
}

export async function openFilesSession(
  session: ObjectSession,
  name: string,
  flags: Flags,
  actions: VolumeActions,
  signal: AbortSignal,
): Promise<FilesSession> {
  const typed = { namespace: session.namespace ?? "default", name };
  const claim = await chooseClaim(session.request, typed, flags.namespace === undefined);
  return {
    files: new ClaimFiles(await actions.connectToFiles(flags, signal), claim),
    io: session.io,
    actions,
    signal,
    async warnOfFullTrash() {
      await warnOfFullTrash(session, await listDataOfFiles(session, claim));
      signal.throwIfAborted();
    },
  };
}

export async function listFiles(
  { files, io }: FilesSession,
  path: string,
  { after }: { readonly after?: string },
): Promise<void> {
  const { entry, entries, more } = await files.list(path, after);
  const shown = (entry.kind === "folder" ? entries : [entry]).map((each) => ({
    ...each,
    modified: toIsoTime(each.modifiedMs),
  }));
  const rows = shown.map((each) => [
    each.mode.toString(8).padStart(4, "0"),
    `${each.uid}:${each.gid}`,
    each.kind === "file" ? byteText(each.bytes) : "-",
    formatAge(each.modifiedMs, io),
    formatName(each),
  ]);
  await io.show({
    text: textTable([["MODE", "OWNER", "SIZE", "AGE", "NAME"], ...rows]),
    ifEmpty: after === undefined ? "The folder is empty.\n" : "No entries follow.\n",
    items: listFacts(shown, "name", "kind", "target", "mode", "uid", "gid", "bytes", "modified"),
    json: { entries: shown, more },
  });
  if (more > 0) io.err(`${more} more follow: add --after=${quote(shown.at(-1)?.name ?? "")}\n`);
}

function formatName({ name, kind, target }: FileEntry): string {
  return { file: name, folder: `${name}/`, link: `${name} -> ${target}`, other: `${name} (special file)` }[kind];
}

/** A board's clock may be ahead. */
function formatAge(timeMs: number | undefined, io: CliContext): string {
  return timeMs === undefined || timeMs > io.nowMs() + 60_000 ? "-" : shortDuration(Math.max(0, io.nowMs() - timeMs));
}

export async function getFile({ files, io, actions }: FilesSession, path: string, target: string): Promise<void> {
  const { entry } = await files.list(path);
  // The local name comes from the typed path, never from a board. Windows takes a backslash for a separator.
  const name = pathText(parseFilePath(path).slice(-1)).replace(/[\\/]/g, "_");
  const bar = new ProgressBar(io);
  let { version } = entry;
  let bytes = 0;
  const download: Download = async (write) => {
    const sent = await files.get(path, (chunk) => {
      bytes += chunk.length;
      if (target !== "-") bar.show(entry.name, bytes, entry.bytes);
      return write(chunk);
    });
    bar.clear();
    ({ version } = sent.entry);
    if (sent.hasChanged) io.err(`Warning: ${entry.name} has changed while it was read, so the copy may be mixed\n`);
  };
  try {
    const saved = await actions.saveDownload(target, name, download);
    if (target !== "-") io.out(`${saved} has ${byteText(bytes)}, of version ${version}.\n`);
  } catch (thrown) {
    bar.clear();
    // A reader such as `head` has had enough.
    if (!hasErrorCode(thrown, "EPIPE")) throw thrown;
  }
}

export async function putFile(on: FilesSession, file: string, target: string, version?: string): Promise<void> {
  const { files, io, actions, signal } = on;
  // The put itself reports whatever keeps the target from being listed.
  const isFolder = target.endsWith("/") || (await files.list(target).catch(() => undefined))?.entry.kind === "folder";
  if (isFolder && file === "-") throw new UsageError("standard input has no name: give the file's path in the claim");
  const path = isFolder ? `${target}/${plainNameText(basename(file))}` : target;
  if ((await files.list(path).catch(() => undefined)) !== undefined) await on.warnOfFullTrash();
  const { content, ...facts } = await actions.openUpload(file, signal);
  const bar = new ProgressBar(io);
  async function* withProgress(): AsyncGenerator<Uint8Array> {
    let bytes = 0;
    for await (const chunk of content) {
      yield chunk;
      bytes += chunk.length;
      if (facts.bytes !== undefined) bar.show(file, bytes, facts.bytes);
    }
  }
  const changed = await files.put({ path, version, ...facts }, withProgress()).finally(() => bar.clear());
  reportChange(on, changed, "is saved", "The former file");
}

export async function removeFile(on: FilesSession, path: string, isRecursive: boolean): Promise<void> {
  await on.warnOfFullTrash();
  reportChange(on, await on.files.remove(path, isRecursive), "is removed", "It");
}

export async function restoreFile(on: FilesSession, idOrPath: string): Promise<void> {
  const entries = await on.files.listTrash();
  const path = pathText(parseFilePath(idOrPath));
  const entry = entries.find(({ id }) => id === idOrPath) ?? entries.find((each) => each.path === path);
  if (entry === undefined)
    throw new UsageError(`the trash has no ${path} of this claim: see \`${formatCommand(on, "trash")}\``);
  reportChange(on, await on.files.restore(entry.id), "is restored", "What was there");
}

export async function listTrash({ files, io }: FilesSession): Promise<void> {
  const entries = await files.listTrash();
  const rows = entries.map(({ id, path, kind, bytes, isReplaced, timeMs, keepMs }) => [
    id,
    bytes === undefined ? "-" : byteText(bytes),
    formatAge(timeMs, io),
    shortDuration(keepMs),
    isReplaced ? "replaced" : "removed",
    kind === "folder" ? `${path}/` : path,
  ]);
  const heads = ["ID", "SIZE", "AGE", "KEPT FOR", "WHY", "PATH"];
  await io.show({
    text: rows.length === 0 ? `The trash has no files of ${files.claim.name}.\n` : textTable([heads, ...rows]),
    items: listFacts(
      entries,
      "id",
      "path",
      "kind",
      "bytes",
      { time: ({ timeMs }) => toIsoTime(timeMs) },
      "keepMs",
      "isReplaced",
    ),
  });
}

export async function emptyTrash({ files, io }: FilesSession, isConfirmed: boolean): Promise<void> {
  const { name } = files.claim;
  if (!isConfirmed && !(await io.ask?.(`Remove the files of ${name} from the trash permanently?`)))
    throw new UsageError("nothing was removed: confirm it, or add --yes");
  const { length } = await files.emptyTrash();
  io.out(`The trash has no files of ${name} any more (${length} removed).\n`);
}

function reportChange(on: FilesSession, { path, trashId }: FileNoteOf<"changed">, done: string, former: string): void {
  on.io.out(`${path} in ${on.files.claim.name} ${done}.\n`);
  if (trashId !== undefined)
    on.io.out(`${former} is in the trash: \`${formatCommand(on, "restore", trashId)}\` brings it back.\n`);
}

function formatCommand({ files: { claim } }: FilesSession, verb: string, ...rest: readonly string[]): string {
  return ["bramble volume files", verb, claim.name, ...rest, "-n", claim.namespace].join(" ");
}

/** A claim of that name comes first. Any other name is returned as it is, for the voter to judge. */
async function chooseClaim(send: SendRequest, typed: ClaimName, orOwnNamespace: boolean): Promise<ClaimName> {
  const unlessForbidden = ignoreStatus(httpStatus.forbidden);
  const path = apiPath({ resource: "persistentvolumeclaims", ...typed });
  if ((await findObject(send, path).catch(unlessForbidden)) !== undefined) return typed;
  const application = await findApplication(send, typed.namespace, typed.name, { orOwnNamespace }).catch(
    unlessForbidden,
  );
  return application === undefined ? typed : chooseOnlyClaim(application);
}
