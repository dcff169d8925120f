/** The leader's migration of the fleet's state. Readers get today's form before it, so nothing waits for it. */
import { nodeResource } from "#api/kinds/node.ts";
import { decodeObject, encodeObject, splitStoredLines } from "#apiserver/storage/object-codec.ts";
import { mayBeOnTrial } from "#capabilities/upgrades/contract/board-report.ts";
import type { ApiClient } from "#client/api-client.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController } from "#client/define-controller.ts";
import { OperationalError } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { listPreviousVoters } from "#previous-release/previous-voters.ts";
import type { ReplicatedStore } from "#replication/ports.ts";
import type { Txn } from "#store/types.ts";
import { currentFormat, formatKey, parseFormatRecord, recordCurrentFormat } from "./contract/format.ts";
import { steps } from "./steps.ts";

export interface MigratedState {
  readonly store: Pick<ReplicatedStore, "reader" | "members" | "transact" | "readBarrier">;
  readonly client: ApiClient;
  /** The leader's term, which fences the writes. */
  readonly term: number;
}

const recheckMs = 5_000;
/** An object may have a megabyte, and a voter may have little memory. */
const pageSize = 16;

/** `isOnTrial` answers for the leader's own machine, whose Node does not show a trial after `upgrade cancel`. */
export function migrationController(
  context: ControllerContext & MigratedState,
  isOnTrial: () => Promise<boolean>,
): Controller {
  const { store, informers } = context;
  const nodes = informers.for(nodeResource);

  async function isConfirmed(): Promise<boolean> {
    const voters = store.members.flatMap(({ node }) => nodes.cache.get(node) ?? []);
    const previous = await listPreviousVoters(store.reader, store.members);
    return previous.length === 0 && !voters.some(mayBeOnTrial) && !(await isOnTrial());
  }

  async function reconcile(_key: string, signal: AbortSignal): Promise<Outcome> {
    if (parseFormatRecord((await store.reader.get(formatKey))?.value).format === currentFormat) return done;
    if (!(await isConfirmed())) return { kind: "after", delayMs: recheckMs };
    await migrateState(context, signal);
    context.log.info("the fleet's state has the current format", { format: currentFormat });
    return done;
  }

  return defineController(context, { name: "migration", watches: [(wake) => wake("state")], reconcile });
}

/** The record is written last, so an interrupted migration begins again, and skips the objects that it has stored. */
export async function migrateState(state: MigratedState, signal: AbortSignal): Promise<void> {
  const { store, client, term } = state;
  const commit = async (txn: Txn) => {
    const { kind } = await store.transact({ ...txn, fence: term }, signal);
    if (kind === "fenced") throw new OperationalError("another voter leads, and continues the migration");
  };
  await store.readBarrier(signal);
  const before = parseFormatRecord((await store.reader.get(formatKey))?.value);
  for (const step of steps) if (step.format > before.format && "migrateState" in step) await step.migrateState(client);
  for (let after = "", more = true; more;) {
    const page = await store.reader.range({ prefix: "/registry/", limit: pageSize, ...(after && { after }) });
    const due = page.items.filter(({ value }) => splitStoredLines(value).format < currentFormat);
    // After a conflict, the other writer has stored the object in today's form.
    await inParallel(due, pageSize, ({ key, value, modRevision }) =>
      commit({
        compares: [{ key, modRevision }],
        mutations: [{ type: "put", key, value: encodeObject(decodeObject(value, modRevision)) }],
      }),
    );
    after = page.items.at(-1)?.key ?? "";
    more = page.more;
  }
  await commit({ compares: [], mutations: [{ type: "put", key: formatKey, value: recordCurrentFormat(before) }] });
}
