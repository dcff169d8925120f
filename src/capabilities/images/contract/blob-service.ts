import { defineService } from "#lib/parts/part-service.ts";

/** Returns the path of a blob, if the board has all of it. */
export type FindBlob = (digest: string) => Promise<string | undefined>;
export const findBlobService = defineService<FindBlob>("blobs");
