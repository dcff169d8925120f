/** Messages between voters about the boards connected to them. */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import { type BoardTelemetry, boardTelemetrySchema } from "#protocol/telemetry/carriers.ts";

const voterWordSchema = z.discriminatedUnion("type", [
  /** All boards that are connected to the sending voter. The leader adds the age of each problem, by its id. */
  z.object({
    type: z.literal("boards"),
    boards: z.array(z.string().max(253)).max(100_000),
    problemAgesMs: z.record(z.string(), z.number()).optional(),
  }),
  /** The measurements of one board. */
  z.object({ type: z.literal("board"), board: z.string().max(253), telemetry: boardTelemetrySchema }),
]);
export type VoterMessage = z.infer<typeof voterWordSchema>;

export function encodeVoterMessage(message: VoterMessage): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(message));
}

/** Decodes a voter's message. Returns undefined if it is invalid. */
export function decodeVoterMessage(payload: Uint8Array): VoterMessage | undefined {
  return jsonAs(voterWordSchema, payload);
}

/** Decodes a board's measurements. Returns undefined if they are invalid. */
export function decodeBoardTelemetry(payload: Uint8Array): BoardTelemetry | undefined {
  return jsonAs(boardTelemetrySchema, payload);
}
