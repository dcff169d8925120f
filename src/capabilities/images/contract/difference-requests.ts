/**
 * How a board asks another for a layer's difference. A request is a line of JSON, followed by `bytes` bytes if it has that
 * field. The sender works in the background, and the board repeats its request until the answer is ready.
 */
import { z } from "zod";
import { digestSchema } from "#api/rules/images/image-build.ts";
import { blobSchema, imageBytesMax } from "./image-upload.ts";

/** Smaller layers are always sent whole. */
export const differenceBytesMin = 128 * 1024;
export const requestLineBytesMax = 64 * 1024;
export const credentialsMax = 16;
/** The sender answers `working` after this time. */
export const holdAnswerMs = 10_000;

const registrySourceSchema = z.object({
  reference: z.string().max(1_000),
  /** Given only to a voter, which has all Secrets anyway. */
  credentials: z.array(z.object({ username: z.string(), password: z.string() })).max(credentialsMax),
});
export type RegistrySource = z.infer<typeof registrySourceSchema>;

export const differenceRequestSchema = z.object({
  /** The size of the layer's blob. */
  size: blobSchema.shape.size,
  diffID: digestSchema,
  /** From where the sender may fetch the layer, if it lacks it. */
  source: registrySourceSchema.optional(),
  /** The digest of the base's description. Without it, the request is for the list of the layer's files. */
  base: digestSchema.optional(),
  /** The size of that description, if it follows. */
  bytes: z.int().min(1).optional(),
});
export type DifferenceRequest = z.infer<typeof differenceRequestSchema>;

export const differenceAnswerSchema = z.discriminatedUnion("state", [
  /** `product` is the list or the difference, and `plainBytes` the size of the unpacked layer. */
  z.object({ state: z.literal("ready"), product: blobSchema, plainBytes: z.int().min(0).max(imageBytesMax) }),
  z.object({ state: z.literal("working") }),
  /** No board has described this base yet: the request must be repeated with the description. */
  z.object({ state: z.literal("undescribed") }),
  /** The whole layer is smaller, or nearly so. */
  z.object({ state: z.literal("whole") }),
  /** This sender cannot help, but another one may. */
  z.object({ state: z.literal("failed"), why: z.string() }),
]);
export type DifferenceAnswer = z.infer<typeof differenceAnswerSchema>;
