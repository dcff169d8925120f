/**
 * Encodes the requests of followers to the leader, and its answers, for the `call` channel. Any message may be lost.
 */
import { unreachable } from "#lib/assert.ts";
import { ByteReader, ByteWriter, MalformedError } from "./byte-codec.ts";

export interface NumberedCommand {
  readonly counter: number;
  readonly command: Uint8Array;
}

export type Call =
  /** A follower's proposals. The leader may append them only in `term`, and each at most once. */
  | {
      readonly type: "propose";
      readonly term: number;
      readonly incarnation: string;
      readonly proposals: readonly NumberedCommand[];
    }
  /** The leader's answer: `accepted` proposals are in its log; `refused` ones are not and never will be. */
  | {
      readonly type: "proposeAnswer";
      readonly incarnation: string;
      readonly accepted: readonly number[];
      readonly refused: readonly number[];
    }
  | { readonly type: "read"; readonly id: string }
  | { readonly type: "readAnswer"; readonly id: string; readonly index: number }
  /** A membership change, resent until it takes effect. `term` keeps a late duplicate from undoing a later change. */
  | { readonly type: "changeMembers"; readonly term: number; readonly change: MemberChange }
  /** The digest of the sender's state at `index`. With `isAnswer` set, the receiver does not reply. */
  | { readonly type: "stateReport"; readonly index: number; readonly digest: string; readonly isAnswer: boolean }
  /** The sender has stalled before, so its silence may be another stall. */
  | { readonly type: "mayStall" };

export type MemberChange =
  | { readonly type: "add"; readonly id: string; readonly context: string }
  /** Changes a member's address; ignored if `id` is not a member. */
  | { readonly type: "move"; readonly id: string; readonly context: string }
  | { readonly type: "remove"; readonly id: string };

const formatVersion = 1;
const types = [
  "propose",
  "proposeAnswer",
  "read",
  "readAnswer",
  "changeMembers",
  "stateReport",
  "mayStall",
] as const satisfies Call["type"][];
/** The change types in wire order. */
const changeTypes = ["remove", "add", "move"] as const satisfies MemberChange["type"][];

export function encodeCall(call: Call): Uint8Array {
  const writer = new ByteWriter();
  writer.byte(formatVersion).byte(types.indexOf(call.type));
  switch (call.type) {
    case "propose":
      writer.integer(call.term).text(call.incarnation);
      writer.list(call.proposals, (to, { counter, command }) => to.integer(counter).bytes(command));
      break;
    case "proposeAnswer":
      writer.text(call.incarnation);
      for (const counters of [call.accepted, call.refused]) writer.list(counters, (to, counter) => to.integer(counter));
      break;
    case "read":
      writer.text(call.id);
      break;
    case "readAnswer":
      writer.text(call.id).integer(call.index);
      break;
    case "changeMembers":
      writer.integer(call.term);
      writer.byte(changeTypes.indexOf(call.change.type)).text(call.change.id);
      if (call.change.type !== "remove") writer.text(call.change.context);
      break;
    case "stateReport":
      writer
        .integer(call.index)
        .text(call.digest)
        .byte(call.isAnswer ? 1 : 0);
      break;
    case "mayStall":
      break;
    default:
      unreachable(call);
  }
  return writer.finish();
}

/** Decodes a call between voters; undefined if the bytes are malformed or have an unknown format. */
export function decodeCall(bytes: Uint8Array): Call | undefined {
  try {
    const reader = new ByteReader(bytes);
    if (reader.byte() !== formatVersion) return undefined;
    const call = readCall(reader, types[reader.byte()]);
    reader.end();
    return call;
  } catch (error) {
    if (error instanceof MalformedError) return undefined;
    throw error;
  }
}

function readCall(reader: ByteReader, type: Call["type"] | undefined): Call {
  const readCounters = () => reader.list(() => reader.integer());
  switch (type) {
    case "propose": {
      const term = reader.integer();
      const incarnation = reader.text();
      const proposals = reader.list(() => ({ counter: reader.integer(), command: reader.bytes() }));
      return { type, term, incarnation, proposals };
    }
    case "proposeAnswer":
      return { type, incarnation: reader.text(), accepted: readCounters(), refused: readCounters() };
    case "read":
      return { type, id: reader.text() };
    case "readAnswer":
      return { type, id: reader.text(), index: reader.integer() };
    case "changeMembers": {
      const term = reader.integer();
      const change = changeTypes[reader.byte()] ?? "add";
      if (change === "remove") return { type, term, change: { type: change, id: reader.text() } };
      return { type, term, change: { type: change, id: reader.text(), context: reader.text() } };
    }
    case "stateReport":
      return { type, index: reader.integer(), digest: reader.text(), isAnswer: reader.byte() === 1 };
    case "mayStall":
      return { type };
    case undefined:
      throw new MalformedError("a call has an unknown type");
    default:
      return unreachable(type);
  }
}
