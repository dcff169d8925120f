import { expect, it, onTestFinished } from "vitest";
import { partContext } from "#test/support/lib/part-context.ts";
import { passTime } from "#test/support/lib/pass-time.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { AnsweredAddresses } from "./answered-addresses.ts";
import type { LanAnswers } from "./ports.ts";

const address = "192.168.1.240";

it("ends older flows when a renewal restores a lost address, but not at other renewals", async () => {
  const clock = new VirtualClock();
  let held: readonly string[] = [];
  const cut: string[] = [];
  const lan: LanAnswers = {
    held: async () => held,
    async hold(addresses) {
      const added = addresses.filter((each) => !held.includes(each));
      held = addresses;
      return added;
    },
    release: async () => {},
    cutOlderFlows: async (addresses) => void cut.push(...addresses),
    listenOn: async () => {},
    announce: async () => {},
    whoAnswers: async () => undefined,
  };
  const answered = await AnsweredAddresses.open({ lan, ...partContext(clock) });
  onTestFinished(() => answered.stop());

  answered.setAddresses([{ address, link: "eth0" }]);
  await passTime(clock, 100_000);
  expect(cut).toEqual([address]);

  held = [];
  await passTime(clock, 100_000);
  expect(cut).toEqual([address, address]);
});
