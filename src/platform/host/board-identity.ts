/** The contents of `identity.json`: a board's name, address and ports, and how it reaches its fleet. */
import { z } from "zod";
import { messageOf, UsageError } from "#lib/errors.ts";
import { voterIdPattern } from "#lib/voter-id.ts";
import { defaultTelemetryPort, nodeNamePattern, sharedBrokerSchema } from "#protocol/join-exchange.ts";
import type { Member, VoterId } from "#replication/ports.ts";

const port = z.int().min(1).max(65_535);
const voterId = z.custom<VoterId>(
  (text) => typeof text === "string" && voterIdPattern.test(text),
  "must be <node>.<8 hex digits>",
);
const memberSchema = z.object({
  id: voterId,
  node: z.string(),
  address: z.string(),
  role: z.enum(["voter", "learner"]),
}) satisfies z.ZodType<Member>;

const identitySchema = z.object({
  formatVersion: z.literal(1, "a newer release has written this file, so install that release"),
  fleet: z.string().regex(nodeNamePattern),
  node: z.string().regex(nodeNamePattern),
  /** Absent if the board is not a voter. */
  voterId: voterId.optional(),
  /** The machine only votes, and is not a board. */
  voterOnly: z.literal(true).optional(),
  address: z.ipv4(),
  ports: z.object({
    api: port,
    mqtt: port,
    wireguard: port,
    /** Absent on boards that joined before there were public topics. */
    telemetry: port.default(defaultTelemetryPort),
  }),
  podCidr: z.cidrv4(),
  /** Present if the fleet was founded with `--service-cidr`. */
  serviceCidr: z.cidrv4().optional(),
  /** The labels given when the board joined. They are used again if its Node is recreated. */
  labels: z.record(z.string(), z.string()).optional(),
  sharedBroker: sharedBrokerSchema.optional(),
  /** The control broker addresses to try first, such as `10.99.0.1:8883`. */
  voters: z.array(z.string()),
  /** The fleet's voters at the time when this board became a voter; empty on other boards. */
  members: z.array(memberSchema),
  /** True on the founding voter, whose empty log begins the fleet. Other voters get their log from the members. */
  bootstrap: z.boolean(),
  /** The ID of the backup from which this board has restored its fleet. */
  restoredBackup: z.string().optional(),
});
export type BoardIdentity = z.infer<typeof identitySchema>;

/** Reads the members that another voter sent. Throws `UsageError` if they are invalid. */
export function parseMembers(members: unknown): Member[] {
  const parsed = z.array(memberSchema).safeParse(members);
  if (parsed.success) return parsed.data;
  throw new UsageError(
    `the fleet sent an invalid list of voters (${formatZodError(parsed.error)}): install the fleet's version`,
  );
}

/** Reads the text of `identity.json`. Throws `UsageError` with `path` if it is invalid. */
export function parseIdentity(text: string, path: string): BoardIdentity {
  try {
    return identitySchema.parse(JSON.parse(text));
  } catch (cause) {
    const detail = cause instanceof z.ZodError ? formatZodError(cause) : messageOf(cause);
    throw new UsageError(`${path} cannot be read (${detail}): restore it from a backup`, { cause });
  }
}

export function serializeIdentity(identity: BoardIdentity): string {
  return `${JSON.stringify(identitySchema.parse(identity), undefined, 2)}\n`;
}

function formatZodError(error: z.ZodError): string {
  return z.prettifyError(error).replaceAll(/\s*\n\s*/g, " ");
}
