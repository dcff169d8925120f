/** Asks the bramble of this board, and then the other boards of its site, for their summaries. */
import { addAbortSignal } from "node:stream";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { bridgeName } from "#network/ports.ts";
import { connectToBoard, type MeshBoard, type MeshCaller } from "#platform/board/mesh-tls.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { createLinkCommands } from "#platform/host/network/link-commands.ts";
import { type RunCommand, runCommand } from "#platform/host/run-command.ts";
import { type BoardAnswer, boardSummarySchema } from "../contract/board-summary.ts";
import { summaryPort } from "../contract/summary-port.ts";

/** Long enough for a new WireGuard handshake, whose second attempt comes after 5 s. */
const answerMsMax = 7_000;
const summaryBytesMax = 1 << 20;

/** Returns the answers, this board's first. Returns none if this machine is no board, or its bramble does not answer. */
export async function askSite(dataDir: string): Promise<readonly BoardAnswer[]> {
  const localAddress = await findMeshAddress(runCommand);
  if (localAddress === undefined) return [];
  const directory = new FleetDirectory(dataDir);
  const { node } = await directory.readIdentity();
  return askBoards({ name: node, address: localAddress }, { localAddress, credentials: await directory.readPki() });
}

/** Asks `ip`, because Node does not list the bridge of a board without pods: it has no carrier. */
export async function findMeshAddress(run: RunCommand): Promise<string | undefined> {
  return (await createLinkCommands(run).addresses()).find(({ link }) => link === bridgeName)?.address;
}

export async function askBoards(own: MeshBoard, caller: MeshCaller): Promise<BoardAnswer[]> {
  const first = await askBoard(own, caller);
  if (first.summary === undefined) return [];
  return [first, ...(await Promise.all(first.summary.neighbours.map((board) => askBoard(board, caller))))];
}

async function askBoard(board: MeshBoard, caller: MeshCaller): Promise<BoardAnswer> {
  const signal = AbortSignal.timeout(answerMsMax);
  try {
    const socket = addAbortSignal(signal, await connectToBoard(board, summaryPort, caller, signal));
    const summary = jsonAs(boardSummarySchema, await readAll(socket));
    if (summary !== undefined) return { board: board.name, summary };
    return { board: board.name, problem: "is on, but has sent no readable answer" };
  } catch (error) {
    return { board: board.name, problem: signal.aborted ? "does not answer" : describeFailure(error) };
  }
}

async function readAll(chunks: AsyncIterable<Buffer>): Promise<Buffer> {
  let bytes = Buffer.alloc(0);
  for await (const chunk of chunks) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length > summaryBytesMax) throw new Error("its answer is longer than 1 MiB");
  }
  return bytes;
}

function describeFailure(error: unknown): string {
  if (hasErrorCode(error, "ECONNREFUSED")) return "is on, but its bramble is stopped";
  return `does not answer: ${messageOf(error)}`;
}
