/**
 * The store as one version of a custom kind sees it: objects of other versions are converted when they are read, and new
 * ones to the stored version when they are written.
 */
import type { AnyResource } from "#api/resource.ts";
import type { Mutation, StoreEvent, StoreReader, WatchBatch } from "#store/types.ts";
import { objectText } from "../../storage/object-codec.ts";
import { collectionPrefix } from "../../storage/object-key.ts";
import type { ObjectStore } from "../../storage/object-store.ts";
import { jsonLine } from "../../storage/shared-json.ts";
import type { VersionConverter } from "./version-converter.ts";

/** Wraps a store to convert objects by webhook. `stepAside` is called before each wait for the webhook. */
export function convertedObjects(
  resource: AnyResource,
  objects: ObjectStore,
  converter: VersionConverter,
  stepAside: () => void,
): ObjectStore {
  const stored = resource.conversion?.stored;
  if (resource.converter === undefined || stored === undefined) return objects;
  const prefix = collectionPrefix(resource, undefined);
  const reader = convertingReader(objects.reader, (values) => converter.convert(resource, values, stepAside));
  const asStored = async (mutation: Mutation): Promise<Mutation> => {
    if (mutation.type === "delete" || !mutation.key.startsWith(prefix)) return mutation;
    const [value = mutation.value] = await converter.convert(stored, [mutation.value], stepAside);
    return { ...mutation, value };
  };
  return {
    reader,
    // Decode the object each time, because the shared cache is not separated by API version.
    shared: { objectAt: (_, revision, value) => objects.decode(value, revision) },
    json: (_, revision, value) => jsonLine(objectText(value, revision)),
    decode: objects.decode,
    async get(key) {
      const found = await reader.get(key);
      return found && { object: objects.decode(found.value, found.modRevision), modRevision: found.modRevision };
    },
    barrier: (signal) => objects.barrier(signal),
    commit: async (txn, signal) =>
      objects.commit({ ...txn, mutations: await Promise.all(txn.mutations.map(asStored)) }, signal),
  };
}

type Convert = (values: readonly string[]) => Promise<readonly string[]>;

function convertingReader(reader: StoreReader, convert: Convert): StoreReader {
  return {
    get revision() {
      return reader.revision;
    },
    async get(key) {
      const found = await reader.get(key);
      if (found === undefined) return undefined;
      const [value = found.value] = await convert([found.value]);
      return { ...found, value };
    },
    async range(request) {
      const found = await reader.range(request);
      const values = await convert(found.items.map(({ value }) => value));
      return { ...found, items: found.items.map((item, index) => ({ ...item, value: values[index] ?? item.value })) };
    },
    watch: (request) => convertedBatches(reader.watch(request), convert),
  };
}

async function* convertedBatches(
  batches: AsyncIterable<WatchBatch>,
  convert: Convert,
): AsyncGenerator<WatchBatch, void, undefined> {
  for await (const { revision, events } of batches) {
    const values = await convert(events.flatMap(({ value, previous = value }) => [value, previous]));
    yield { revision, events: events.map((event, index) => withValues(event, values.slice(2 * index))) };
  }
}

function withValues(event: StoreEvent, [value = event.value, previous]: readonly string[]): StoreEvent {
  return { ...event, value, ...(event.previous !== undefined && previous !== undefined && { previous }) };
}
