/** Passes a request for a claim's files, and its content, between the client and the claim's board. */
import { ApiError } from "#api/api-error.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { explainUnboundClaim, volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { FleetObjects } from "#apiserver/streams/fleet-objects.ts";
import type { StreamSources, Upgrade } from "#apiserver/streams/upgrade.ts";
import { acceptWebSocket } from "#apiserver/streams/websocket/accept-websocket.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";
import { type BoardStream, BoardStreamError } from "#protocol/board-stream.ts";
import { encodeJsonLine, readJsonLines } from "#protocol/json-lines.ts";
import type { ClaimName } from "../../contract/claim-groups.ts";
import { explainBusyVolume } from "../../contract/files/busy-volume.ts";
import {
  type FileNote,
  type FileRequest,
  fileNoteSchema,
  fileRequestSchema,
  filesProtocol,
  isChange,
  uploadEndText,
} from "../../contract/files/file-messages.ts";
import { TransferSocket } from "../transfer-socket.ts";

/** Enough for a full listing of the longest names, all of them escaped. */
const noteBytesMax = 4 * 1024 * 1024;
const objectName = /^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$/;

/** What the history says of the requests that change something. */
const changeWords: Readonly<Record<FileRequest["action"], string | undefined>> = {
  list: undefined,
  get: undefined,
  listTrash: undefined,
  put: "a file put",
  remove: "a file removed",
  restore: "a file taken from the trash",
  emptyTrash: "the trash emptied",
};

/** Returns a function that serves the WebSocket. Refusals are notes, because a page cannot read a failed handshake. */
export function openFilesRelay(sources: StreamSources, name: string, upgrade: Upgrade): () => Promise<void> {
  const { socket, head, query, protocol, signal } = upgrade;
  if (protocol !== "websocket") throw ApiError.badRequest("a claim's files are served over a WebSocket");
  const claim = { namespace: query.get("namespace") ?? "", name };
  if (!objectName.test(claim.namespace) || !objectName.test(name))
    throw ApiError.badRequest("the names of a claim and its namespace have only small letters, digits, - and .");
  const request = jsonAs(fileRequestSchema, query.get("request") ?? undefined);
  if (request === undefined) throw ApiError.badRequest("this voter does not know the request: upgrade it");
  return async () => {
    const webSocket = await acceptWebSocket(upgrade.request, socket, head, filesProtocol);
    if (webSocket === undefined) return;
    const client = new TransferSocket(webSocket, sources.clock);
    const record = (what: string | undefined) => {
      if (what !== undefined) sources.onChange?.({ user: upgrade.user, kind: "PersistentVolumeClaim", ...claim, what });
    };
    const change = changeWords[request.action];
    let mayHaveBegun = false;
    const answer = await relay(sources, claim, request, client, signal, () => {
      mayHaveBegun = true;
    }).catch((thrown: unknown): FileNote => {
      // The board goes on without the client, so hanging up must not hide a change.
      if (mayHaveBegun) record(`perhaps ${change} (no answer)`);
      return { type: "failed", message: messageOf(thrown) };
    });
    if (answer.type === "changed" || (answer.type === "trash" && answer.entries.length > 0)) record(change);
    client.inbox.discardInput();
    // A client that has gone needs no answer.
    await client.send(JSON.stringify(answer)).catch(() => {});
    client.end();
  };
}

/** Returns the board's last note. Calls `onBegin` once the board may change something without asking again. */
async function relay(
  { objects, boards }: StreamSources,
  claim: ClaimName,
  request: FileRequest,
  client: TransferSocket,
  signal: AbortSignal,
  onBegin: () => void,
): Promise<FileNote> {
  const place = await findFilesBoard(objects, claim, request, signal);
  const { board, volume, claimUid } = place;
  const stream = await boards
    .open(board, { type: "volumeFiles", volume, claimUid, request: JSON.stringify(request) }, signal)
    .catch((thrown: unknown) => {
      throw explainFailedOpen(thrown, claim, place);
    });
  if (request.action === "emptyTrash") onBegin();
  try {
    for await (const line of readJsonLines(stream.read(2), noteBytesMax)) {
      const note = fileNoteSchema.parse(line);
      if (note.type === "ready") {
        await client.send(JSON.stringify(note));
        await relayUpload(client, stream);
      } else if (note.type === "sending") {
        for await (const chunk of stream.read(1)) await client.send(chunk);
      } else if (note.type === "prepared") {
        // An upload may take long. A move or a restore that has begun meanwhile would not have the change.
        if (!sameJson(place, await findFilesBoard(objects, claim, request, signal)))
          throw new UsageError(`${claim.name} has got another volume or board meanwhile: try again`);
        onBegin();
        await stream.write(2, encodeJsonLine({ type: "proceed" } satisfies FileNote));
      } else return note;
    }
    const end = await stream.ended;
    // The board itself has refused a file's change, so nothing has changed. A trash may be half empty.
    if (end.type === "failed" && end.reason !== "Unavailable" && request.action !== "emptyTrash")
      return { type: "failed", message: end.message };
    throw new UsageError(end.type === "failed" ? end.message : `the board ${board} gave no answer: try again`);
  } finally {
    stream.close();
  }
}

async function relayUpload(client: TransferSocket, stream: BoardStream): Promise<void> {
  for await (const chunk of client.inbox.read()) await stream.write(0, chunk);
  if (client.closingText !== uploadEndText) throw new UsageError("the upload broke off, and nothing was changed");
  stream.finish(0);
}

function explainFailedOpen(thrown: unknown, { name }: ClaimName, { board }: FilesPlace): unknown {
  if (!(thrown instanceof BoardStreamError && thrown.reason === "Unavailable")) return thrown;
  return new UsageError(
    `the files of ${name} are on ${board}, which does not answer (${thrown.message}). Start that board; if it is lost, promote a copy or restore a backup`,
  );
}

interface FilesPlace {
  readonly board: string;
  readonly volume: string;
  readonly claimUid: string;
}

/** Throws `UsageError` and `ApiError`. */
async function findFilesBoard(
  objects: FleetObjects,
  { namespace, name }: ClaimName,
  request: FileRequest,
  signal: AbortSignal,
): Promise<FilesPlace> {
  const ifMissing = ignoreStatus(httpStatus.notFound);
  const claim = await objects.get(persistentVolumeClaimResource, { namespace, name }, signal).catch(ifMissing);
  if (claim === undefined)
    throw new UsageError(`the namespace ${namespace} has no claim ${name}: see \`bramble get pvc -A\``);
  const { volumeName } = claim.spec;
  if (volumeName === undefined) throw new UsageError(`${name} has no volume yet: it gets one with its first pod`);
  // The claim's author chooses this text, which must not become more than one segment of a path.
  const named = { namespace: "", name: encodeURIComponent(volumeName) };
  const volume = await objects.get(persistentVolumeResource, named, signal);
  if (volumeOfClaim(claim, () => volume) === undefined) throw new UsageError(explainUnboundClaim(claim, volume));
  const board = volume.metadata.labels?.[boardLabel];
  if (board === undefined || volume.spec.local === undefined)
    throw new UsageError(
      `the volume of ${name} was made by hand, such as a host path or NFS: mount it in a pod, and use \`bramble cp\``,
    );
  const busy = isChange(request) ? explainBusyVolume(volume, claim) : undefined;
  if (busy !== undefined) throw new UsageError(busy);
  const node = await objects.get(nodeResource, { namespace: "", name: board }, signal).catch(ifMissing);
  if (node === undefined)
    throw new UsageError(
      `the board ${board}, which had the files of ${name}, has left the fleet: see \`bramble describe pvc ${name} -n ${namespace}\``,
    );
  return { board, volume: volume.metadata.name, claimUid: claim.metadata.uid ?? "" };
}
