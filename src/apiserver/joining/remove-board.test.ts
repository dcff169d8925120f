import { X509Certificate } from "node:crypto";
import { describe, expect, it } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import type { Clock } from "#lib/clock.ts";
import { silentLogger } from "#lib/logger.ts";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";
import type { VoterId } from "#replication/ports.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { SingleVoterStore } from "#test/support/single-voter-store.ts";
import { objectKey } from "../storage/object-key.ts";
import { boardRecordKey, recordOf } from "./board-record.ts";
import { leaveFleet, removeBoard } from "./remove-board.ts";
import { removedBoardKey } from "./removed-boards.ts";

const authority = openFleetAuthority(await createFleetAuthority("test"));
const certify = async () => {
  const { csrPem } = await createKeyAndCsr("b2");
  return authority.signBoard({ csrPem, fleet: "test", node: "b2", address: "127.0.0.2" });
};
const certificatePem = await certify();
const caller = { node: "b2", certificate: new X509Certificate(certificatePem).raw };
const record = recordOf(certificatePem);

/** A fleet with the record of `b2`, and the Nodes that were deleted. */
async function fleet() {
  const store = await SingleVoterStore.open();
  const deleted: string[] = [];
  // The wait for connections to end takes no time here.
  const virtual = new VirtualClock();
  const clock: Clock = {
    now: () => virtual.now(),
    monotonicMs: () => virtual.monotonicMs(),
    after(_, action) {
      action();
      return () => {};
    },
  };
  const deleteNode = async (node: string) => void deleted.push(node);
  const put = (key: string, value: string) =>
    store.transact({ compares: [], mutations: [{ type: "put", key, value }] });
  await put(boardRecordKey("b2"), JSON.stringify(record));
  const isRefused = async (key = record.publicKeySha256) =>
    (await store.reader.get(removedBoardKey(key))) !== undefined;
  return { store, deleted, put, isRefused, options: { store, clock, log: silentLogger, deleteNode } };
}

describe("a board that is removed", () => {
  it("has its key refused, and loses its Node", async () => {
    const { deleted, isRefused, options } = await fleet();
    expect(await removeBoard(options, { node: "b2" })).toEqual({ node: "b2" });
    expect(await isRefused()).toBe(true);
    expect(deleted).toEqual(["b2"]);
  });

  it("loses its Node before it is refused, if it leaves by itself: it could ask no other voter to finish", async () => {
    const { isRefused, options } = await fleet();
    const refused: boolean[] = [];
    await leaveFleet({ ...options, deleteNode: async () => void refused.push(await isRefused()) }, caller);
    expect(refused).toEqual([false, true]);
  });

  it("leaves the voters first", async () => {
    const { store, deleted, isRefused, options } = await fleet();
    await store.addMember({ id: "b2.0000000a" as VoterId, node: "b2", address: "127.0.0.2:8883" });
    await expect(removeBoard(options, { node: "b2" })).rejects.toMatchObject({
      code: 409,
      message: expect.stringContaining("bramble voters remove b2"),
    });
    await expect(leaveFleet(options, caller)).rejects.toMatchObject({ code: 409 });
    expect([await isRefused(), deleted]).toEqual([false, []]);
  });

  it.each([
    ["unknown to the fleet", { node: "b7" }, 404, /"b7" not found/],
    ["founded by an older release", { node: "b1" }, 409, /bramble leave.*if it is lost, `bramble delete node b1`/],
    ["no name at all", { node: "B 2" }, 400, /must be a board's name/],
  ])("is not one that is %s", async (_, body, code, message) => {
    const { put, deleted, options } = await fleet();
    await put(objectKey(nodeResource, { name: "b1" }), "{}");
    await expect(removeBoard(options, body)).rejects.toMatchObject({ code, message: expect.stringMatching(message) });
    expect(deleted).toEqual([]);
  });

  it("takes nothing from the board that has its name now", async () => {
    const { put, deleted, isRefused, options } = await fleet();
    const successor = recordOf(await certify());
    await put(boardRecordKey("b2"), JSON.stringify(successor));
    await leaveFleet(options, caller);
    expect([await isRefused(), await isRefused(successor.publicKeySha256)]).toEqual([true, false]);
    expect(deleted).toEqual([]);
  });
});
