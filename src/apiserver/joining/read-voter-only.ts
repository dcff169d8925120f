import { configMapResource } from "#api/kinds/config-map.ts";
import { parseVoterOnlyRecord, type VoterOnly, voterOnlyRecordName } from "#api/rules/voter-only.ts";
import type { Member } from "#replication/ports.ts";
import type { StoreReader } from "#store/types.ts";
import { decodeObject } from "../storage/object-codec.ts";
import { objectKey } from "../storage/object-key.ts";

/** Reads the record of a voter-only machine; undefined for a board. */
export async function readVoterOnly(reader: StoreReader, { id, node }: Member): Promise<VoterOnly | undefined> {
  const stored = await reader.get(objectKey(configMapResource, voterOnlyRecordName(node)));
  const record =
    stored && parseVoterOnlyRecord(configMapResource.schema.parse(decodeObject(stored.value, stored.modRevision)));
  return record?.voterId === id ? record : undefined;
}
