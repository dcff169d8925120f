/** The file in which a board keeps the addresses to which it returns, its own first. */
import { readFile } from "node:fs/promises";
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";

export const knownAddressesFile = "addresses.json";

const knownAddressSchema = z.object({
  address: z.ipv4(),
  /** The interface that last had it. Absent if the board has not seen it on any. */
  link: z.string().optional(),
});
export type KnownAddress = z.infer<typeof knownAddressSchema>;

/** Reads the file. Undefined if it is missing or damaged. */
export async function readKnownAddresses(path: string): Promise<readonly KnownAddress[] | undefined> {
  const text = await readFile(path, "utf8").catch(() => "");
  return jsonAs(z.array(knownAddressSchema), text);
}
