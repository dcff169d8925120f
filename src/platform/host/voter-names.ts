/** The file in which a board keeps the names that lead to its voters from other networks. */

import { readFile } from "node:fs/promises";
import { z } from "zod";
import { linkWaySchema } from "#api/link-way.ts";
import { parseEndpoint } from "#lib/endpoint.ts";
import { jsonAs } from "#lib/parse-json.ts";

export const voterNamesFile = "voter-names.json";

const voterNamesSchema = z.object({
  /** The name or address that `bramble join` was given, if it is not the address of a voter. */
  joinedThrough: z.string().optional(),
  /** The port that it was given, if that is not the fleet's API port. */
  joinedPort: z.int().optional(),
  /** The names in the voters' configuration key `serverName`, some of them with a port. */
  announced: z.array(z.string()),
  /** The way of the link's last connection, unless that was to an MQTT port. */
  way: linkWaySchema.optional().catch(undefined),
});
export type VoterNames = z.infer<typeof voterNamesSchema>;

/** Reads the file. A missing or damaged one has no names, and the voters' own addresses still work. */
export async function readVoterNames(path: string): Promise<VoterNames> {
  return parseVoterNames(await readFile(path, "utf8").catch(() => ""));
}

export function parseVoterNames(text: string): VoterNames {
  return jsonAs(voterNamesSchema, text) ?? { announced: [] };
}

/** Lists each name once, with `port`. */
export function listNamedEndpoints({ joinedThrough, announced }: VoterNames, port: number): readonly string[] {
  const hosts = announced.map((name) => parseEndpoint(name)?.host ?? name);
  return Array.from(
    new Set(joinedThrough === undefined ? hosts : [...hosts, joinedThrough]),
    (host) => `${host}:${port}`,
  );
}
