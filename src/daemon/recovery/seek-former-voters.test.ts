import { expect, it, onTestFinished, vi } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { boardRecordKey } from "#apiserver/joining/board-record.ts";
import { removedBoardKey } from "#apiserver/joining/removed-boards.ts";
import { objectKey } from "#apiserver/storage/object-key.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { formerVotersKey } from "./former-voters.ts";
import { identifyVoter } from "./reach-voter.ts";
import { type SearchOptions, seekFormerVoters } from "./seek-former-voters.ts";

vi.mock("./reach-voter.ts", () => ({ identifyVoter: vi.fn(async () => undefined) }));
vi.mock("../board/lan-discovery.ts", () => ({ askLan: async () => [] }));

it("the search for a voter that never returns slows down, and ends when its board is removed", async () => {
  const clock = new VirtualClock();
  const stored = new Map<string, unknown>([
    [formerVotersKey, [{ id: "b1.00000001", node: "b1", address: "b1:8883" }]],
    [objectKey(nodeResource, { name: "b1" }), {}],
    [boardRecordKey("b1"), { publicKeySha256: "key" }],
  ]);
  const get = async (key: string) => (stored.has(key) ? { value: JSON.stringify(stored.get(key)) } : undefined);
  const options = {
    board: { environment: { clock }, identity: {}, credentials: { current: {} } },
    replicated: { reader: { get }, members: [] },
    presence: { state: () => "absent" },
  };
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  void seekFormerVoters(options as unknown as SearchOptions, stopping.signal);
  const countTries = async (minutes: number) => {
    vi.mocked(identifyVoter).mockClear();
    await passTime(clock, minutes * 60_000, 2_000);
    return vi.mocked(identifyVoter).mock.calls.length;
  };
  expect(await countTries(10)).toBeGreaterThanOrEqual(300);
  expect(await countTries(5)).toBe(5);
  stored.set(removedBoardKey("key"), {});
  expect([await countTries(1), clock.pending]).toEqual([0, 0]);
});
