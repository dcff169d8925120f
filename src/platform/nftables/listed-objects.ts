import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";

const listingSchema = z.object({ nftables: z.array(z.record(z.string(), z.unknown()).catch({})) });

/** The objects of these kinds, such as `set`, in the output of `nft --json list`; undefined for any other text. */
export function listedObjects(text: string, ...kinds: readonly string[]): readonly unknown[] | undefined {
  return jsonAs(listingSchema, text)?.nftables.flatMap((item) => kinds.flatMap((kind) => item[kind] ?? []));
}
