/**
 * A snapshot of a fleet as one file: a header line in JSON, a line with its SHA-256, and then the state. The header has
 * the SHA-256 of the state.
 */
import { createHash } from "node:crypto";
import { z } from "zod";
import { TerminalError } from "#lib/errors.ts";
import { nextTurn } from "../next-turn.ts";

const count = z.int().nonnegative();

const snapshotHeaderSchema = z.object({
  format: z.literal("bramble-snapshot-1"),
  fleet: z.string(),
  /** The voter that wrote the snapshot. */
  voter: z.string(),
  /** The Bramble version that wrote the snapshot. */
  version: z.string(),
  /** The time of the snapshot, in RFC 3339 format. */
  time: z.string(),
  /** The last store revision in the snapshot. */
  revision: count,
  /** The index and the term of the last Raft log entry in the snapshot. */
  appliedIndex: count,
  term: count,
  /** The fleet's CA; its key is inside the state. */
  caPem: z.string(),
  podCidr: z.cidrv4(),
  /** The address range of Services, if it is not the default. */
  serviceCidr: z.cidrv4().optional(),
  /** The API addresses of the voters at that time, such as `10.99.0.1:6443`. */
  apiServers: z.array(z.string()),
  stateBytes: count,
  stateSha256: z.string().regex(/^[0-9a-f]{64}$/),
});
export type SnapshotHeader = z.infer<typeof snapshotHeaderSchema>;

export interface SnapshotFile {
  readonly header: SnapshotHeader;
  readonly state: Uint8Array;
}

export async function encodeSnapshotFile(
  header: Omit<SnapshotHeader, "format" | "stateBytes" | "stateSha256">,
  state: Uint8Array,
): Promise<readonly Uint8Array[]> {
  const whole = { ...header, stateBytes: state.byteLength, stateSha256: await sha256InPieces(state) };
  const line = JSON.stringify({ format: "bramble-snapshot-1", ...whole } satisfies SnapshotHeader);
  return [Buffer.from(`${line}\n${sha256(line)}\n`), state];
}

/** Decodes a snapshot and verifies its checksums. Throws `TerminalError` if it is damaged. */
export function decodeSnapshotFile(bytes: Uint8Array): SnapshotFile {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const lineEnd = buffer.indexOf("\n");
  const headEnd = lineEnd + 1 + 64;
  const line = buffer.toString("utf8", 0, Math.max(0, lineEnd));
  if (lineEnd < 0 || buffer.toString("latin1", lineEnd + 1, headEnd + 1) !== `${sha256(line)}\n`) {
    throw new TerminalError("it is not a Bramble snapshot, or its header is damaged");
  }
  const parsed = snapshotHeaderSchema.safeParse(JSON.parse(line));
  if (!parsed.success) throw new TerminalError("its format is unknown to this version of Bramble");
  const header = parsed.data;
  const state = buffer.subarray(headEnd + 1);
  if (state.byteLength !== header.stateBytes) {
    throw new TerminalError(`it holds ${state.byteLength} of ${header.stateBytes} bytes of state: it was cut short`);
  }
  if (sha256(state) !== header.stateSha256) throw new TerminalError("its state is damaged");
  return { header, state };
}

function sha256(content: string | Uint8Array): string {
  return createHash("sha256").update(content).digest("hex");
}

/** The most that is hashed in one turn of the event loop. */
const hashedBytesMax = 2 ** 20;

async function sha256InPieces(bytes: Uint8Array): Promise<string> {
  const hash = createHash("sha256");
  for (let at = 0; at < bytes.length; at += hashedBytesMax) {
    if (at > 0) await nextTurn();
    hash.update(bytes.subarray(at, at + hashedBytesMax));
  }
  return hash.digest("hex");
}
