import { expect, it, onTestFinished } from "vitest";
import { startBareBoard } from "#test/support/platform/host/bare-board.ts";
import { createFlows } from "./flows.ts";

it("flows of all protocols are listed and cut, also of those that conntrack has no name for", async () => {
  const board = await startBareBoard();
  onTestFinished(() => board.stop());
  const insert = (protocol: string) => `conntrack -I -s 10.42.1.2 -d 10.42.2.2 -t 100 -p ${protocol}`;
  const protocols = [
    ...["50", "4", "icmp --icmp-type 8 --icmp-code 0 --icmp-id 7"],
    ...["udp --sport 4000 --dport 53", "tcp --sport 4000 --dport 80 --state ESTABLISHED"],
  ];
  await board.run(["sh", "-ec", protocols.map(insert).join("\n")]);
  const flows = createFlows(board.run);
  const listed = await flows.list();
  expect(listed.map(({ protocol }) => protocol).sort()).toEqual(["1", "4", "50", "tcp", "udp"]);
  // The second time there is nothing to cut, which is no failure.
  for (const flow of [...listed, ...listed]) await flows.cut(flow);
  expect(await flows.list()).toEqual([]);
});
