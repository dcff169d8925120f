import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import type { AgentContext } from "#agent/agent-context.ts";
import { label } from "#agent/pod/observed-pod.ts";
import { PausedContainers } from "#agent/pod/paused-containers.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { podObject } from "#test/support/agent/test-board.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { askContainer } from "./ask-container.ts";

const running = { id: "1", state: "running", labels: { [label.role]: "app", [label.container]: "till" } };
const context = {
  clock: new VirtualClock(),
  paused: new PausedContainers(),
  runtime: { list: async () => [running] },
  addresses: { addressOf: () => "127.0.0.1" },
} as unknown as AgentContext;

function ask(target: string) {
  const annotations = { "bramble.io/may-stop-http": target };
  const pod = podObject("till", { containers: [{ name: "till", image: "till" }] }, { annotations });
  return askContainer(podSchema.parse(pod), 0, context);
}

it("takes only 2xx for a yes, follows no redirect, and shows no body", async () => {
  const server = createServer(({ url = "" }, answer) =>
    answer.writeHead(Number(url.slice(-3)), { location: "/200" }).end("card 4711"),
  );
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const answers = await Promise.all([204, 409, 302, 404].map((status) => ask(`${port}/${status}`)));
  await once(server.close(), "close");
  expect([...answers, await ask(`${port}/200`)].map(({ reason, message }) => `${reason}: ${message}`)).toEqual([
    "Free: the container till may stop",
    'Busy: the container till says "not now", for at most 60 minutes',
    "Unanswered: the container till gives no answer (HTTP status 302), for at most 60 minutes",
    "Unanswered: the container till gives no answer (HTTP status 404), for at most 60 minutes",
    "Unanswered: the container till gives no answer (it refuses the connection), for at most 60 minutes",
  ]);
});
