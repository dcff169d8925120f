/** Messages between voters about the boards connected to them. */
import { z } from "zod";
import { jsonAs } from "../../lib/json-of.ts";
import { type BoardTelemetry, boardTelemetrySchema } from "../../protocol/telemetry/carriers.ts";

const voterWordSchema = z.discriminatedUnion("type", [
  /** All the boards that the voter has. */
  z.object({ type: z.literal("boards"), boards: z.array(z.string().max(253)).max(100_000) }),
  /** What one of them has measured. */
  z.object({ type: z.literal("board"), board: z.string().max(253), telemetry: boardTelemetrySchema }),
]);
export type VoterMessage = z.infer<typeof voterWordSchema>;

export function encodeVoterMessage(message: VoterMessage): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}

/** Undefined for what no voter would send. */
export function decodeVoterMessage(payload: Uint8Array): VoterMessage | undefined {
  return jsonAs(voterWordSchema, payload);
}

/** Undefined for what no board would send. */
export function decodeBoardTelemetry(payload: Uint8Array): BoardTelemetry | undefined {
  return jsonAs(boardTelemetrySchema, payload);
}
