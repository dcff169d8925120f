import pLimit from "p-limit";

/**
 * Runs `work` for every item, at most `limit` at once. After a failure it starts no more, and rejects when all have
 * ended.
 */
export async function inParallel<T>(
  items: Iterable<T>,
  limit: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const failures: unknown[] = [];
  await pLimit(limit).map(items, async (item) => {
    if (failures.length === 0) await Promise.try(work, item).catch((error: unknown) => failures.push(error));
  });
  if (failures.length > 0) throw failures[0];
}
