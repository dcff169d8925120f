/** A command with the id of its proposal, by which the proposer recognizes it when it is applied. */
import { ByteReader, ByteWriter, MalformedError } from "./byte-codec.ts";

export interface Envelope {
  readonly proposal: ProposalId;
  /** The encoded command; see `store/command.ts`. */
  readonly command: Uint8Array;
}

export interface ProposalId {
  /** The voter that made the proposal. */
  readonly origin: string;
  /** A random ID for each start of the proposing voter, because its counter restarts each time. */
  readonly incarnation: string;
  readonly counter: number;
}

const formatVersion = 1;

/**
 * Encodes into a separate buffer. The leader keeps thousands of recent entries, and each would otherwise keep a whole
 * Node buffer pool in memory.
 */
export function encodeEnvelope({ proposal, command }: Envelope): Uint8Array {
  const writer = new ByteWriter(command.byteLength + 64).byte(formatVersion);
  writer.text(proposal.origin).text(proposal.incarnation).integer(proposal.counter).bytes(command);
  return new Uint8Array(writer.finish());
}

/** Decodes a command with its proposal ID; undefined for an unknown format, and every voter then skips the entry. */
export function decodeEnvelope(bytes: Uint8Array): Envelope | undefined {
  try {
    const reader = new ByteReader(bytes);
    if (reader.byte() !== formatVersion) return undefined;
    const proposal = { origin: reader.text(), incarnation: reader.text(), counter: reader.integer() };
    const command = reader.bytes();
    reader.end();
    return { proposal, command };
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  }
}
