/** The backlog, the losses and the connection of one bridge on one board. */
import { z } from "zod";

const count = (description: string) => z.number().int().nonnegative().meta({ description });

const dropCountsSchema = z.object({
  size: count("The oldest messages, dropped because the backlog had reached `keep.size`."),
  age: count("Messages that were older than `keep.age`, or than their own expiry interval."),
  refused: count("Refused messages that were dropped. The count does not grow, because such messages are parked."),
  damaged: count("Messages that could not be read back from the disk."),
  notStored: count("Messages that were too large for `keep.size`, or found the disk full, failing or too slow."),
  looped: count("Messages that came back to the bridge that had sent them."),
  commands: count("Messages from the destination that were too large, or to which no pod subscribed in time."),
});
export type DropCounts = z.infer<typeof dropCountsSchema>;
export type DropReason = keyof DropCounts;

export const noDrops: DropCounts = { size: 0, age: 0, refused: 0, damaged: 0, notStored: 0, looped: 0, commands: 0 };

export const parkedFiguresSchema = z.object({
  messages: count("Their number."),
  reason: z.string().max(1_024).meta({ description: "The cause of the last failure, and its remedy." }),
  retrySeconds: count("The time until the next attempt; absent without a connection.").optional(),
});

export const bridgeSessionSchema = z.object({
  keptSeconds: count("How long the destination keeps it after a connection. MQTT 3.1.1 does not tell.").optional(),
  lost: count("How often the destination no longer had it. The count survives restarts."),
  lastLost: z.string().max(32).optional().meta({ description: "When the bridge last found that." }),
});
export type BridgeSession = z.infer<typeof bridgeSessionSchema>;

export const bridgeFiguresSchema = z.object({
  isConnected: z.boolean().meta({ description: "Whether the board is connected to the destination." }),
  protocol: z.enum(["5", "3.1.1"]).optional().meta({ description: "The MQTT version of that connection." }),
  backlogMessages: count("Messages that the destination has not acknowledged yet, including the parked ones."),
  backlogBytes: count("Their size on the disk. Drops begin at about nine tenths of `keep.size`."),
  oldestAgeSeconds: count("The age of the oldest of them; a lower bound while the clock is not set.").optional(),
  clearSeconds: count("The estimated time until the backlog is through; absent unless it shrinks.").optional(),
  parked: parkedFiguresSchema
    .optional()
    .meta({ description: "Messages that did not get through, and are tried again." }),
  waitingCommands: count("Messages from the destination that wait for a pod to subscribe."),
  session: bridgeSessionSchema
    .optional()
    .meta({ description: "With `receive`: the session in which the destination keeps commands during an outage." }),
  delivered: count("Messages that the destination has acknowledged."),
  dropped: dropCountsSchema.meta({ description: "Lost messages, by cause. The counts survive restarts." }),
  lastError: z
    .object({
      message: z.string().max(1_024).meta({ description: "The cause and its remedy." }),
      time: z.string().max(32).meta({ description: "When this error first occurred." }),
      isCurrent: z.boolean().meta({ description: "Whether it still keeps messages from being stored or sent." }),
    })
    .optional()
    .meta({ description: "The current error, or else the last one since the board's program started." }),
});
export type BridgeFigures = z.infer<typeof bridgeFiguresSchema>;
